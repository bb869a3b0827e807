/** Transactions as a service of the range store. */
import type { HybridClock } from "../kit/hybrid-clock.ts";
import { contains } from "../ranges/keys.ts";
import type { AnyService, Call, Service } from "../ranges/service.ts";
import { applyCommand, COMMAND, type Command } from "./commands.ts";
import { DeadlockDetector } from "./deadlocks.ts";
import { requireValid, requireAscending, type Leaseholder } from "./leaseholder.ts";
import { LockTable } from "./lock-table.ts";
import { type ServiceLimits, serviceLimitsOf } from "./options.ts";
import { PROTOCOL, type Request, type RequestOf, type Response, TRANSACTION_LIMITS } from "./protocol.ts";
import { isPending, ROW, type Row } from "./rows.ts";
import { releasing, serveKeep, serveLock, serveVerify } from "./serve-locks.ts";
import { serveRead, serveRefresh } from "./serve-reads.ts";
import { serveCommit, serveHeartbeat, servePush, serveRollback } from "./serve-records.ts";
import { serveResolveSpan } from "./serve-spans.ts";
import { serveIntents, serveOnePhase, serveResolve } from "./serve-writes.ts";
import { type OldestNeeded, Sweeper } from "./sweeper.ts";
import { TimestampCache } from "./timestamp-cache.ts";

/**
 * Returns the transaction service, to include in the `services` of every node. Throws RangeError for an unknown or
 * invalid option.
 */
export function transactionService(options: Partial<ServiceLimits> = {}): AnyService {
  return serviceWithRetention(options, (now) => now);
}

/**
 * Returns a transaction service that also keeps the versions needed from `oldestNeeded` on. An embedded store uses this
 * to protect its open transactions.
 */
export function serviceWithRetention(
  options: Partial<ServiceLimits>,
  oldestNeeded: OldestNeeded,
  onOpen?: (holder: Leaseholder) => void,
): AnyService {
  const limits = serviceLimitsOf(options);
  /** A random id for the clock of each running node. Host names would not distinguish two processes on one host. */
  const nodes = new WeakMap<HybridClock, number>();
  const tables = new WeakMap<HybridClock, LockTable>();
  const caches = new WeakMap<HybridClock, Set<TimestampCache>>();
  const service: Service<Row, Request, Response, Command> = {
    ...PROTOCOL,
    row: ROW,
    command: COMMAND,
    apply: applyCommand,
    isPending,
    addsData: ({ kind }) => kind === "one-phase" || kind === "intents",
    open: (period) => {
      const { clock, host } = period;
      const node = nodes.get(clock) ?? host.random.uint32() * 0x10_0000 + host.random.below(0x10_0000);
      nodes.set(clock, node);
      const locks = tables.get(clock) ?? new LockTable(host, clock, limits.locksMax);
      tables.set(clock, locks);
      locks.open(period.bounds, period.inherited);
      const cache = new TimestampCache(period.floor, limits.cacheEntriesMax);
      const holder = { period, limits, node, cache, locks, waitingRequests: 0 };
      const sweeper = new Sweeper(holder, oldestNeeded);
      const detector = new DeadlockDetector(holder);
      const nodeCaches = caches.get(clock) ?? new Set();
      caches.set(clock, nodeCaches.add(cache));
      onOpen?.(holder);
      return {
        handle: async (request, call) =>
          request.kind === "report" ? detector.serve(request) : serve(holder, sweeper, request, call),
        tick: () => {
          cache.shareWith(nodeCaches);
          return sweeper.tick();
        },
        close: () => void nodeCaches.delete(cache),
      };
    },
  };
  return service;
}

function serve(
  holder: Leaseholder,
  sweeper: Sweeper,
  request: Exclude<Request, { kind: "report" }>,
  call: Call,
): Promise<Response> {
  switch (request.kind) {
    case "read":
      return serveRead(holder, request, call);
    case "refresh":
      return serveRefresh(holder, request);
    case "one-phase":
      return releasing(holder, request, serveOnePhase(holder, request, call));
    case "intents":
      return serveIntents(holder, request);
    case "resolve":
      return serveResolve(holder, request);
    case "resolve-span":
      return serveResolveSpan(holder, request, call);
    case "heartbeat":
      return serveHeartbeat(holder, request);
    case "push":
      return servePush(holder, request);
    case "lock":
      return serveLock(holder, request);
    case "keep":
      return serveKeep(holder, request);
    case "verify":
      return serveVerify(holder, request);
    case "commit":
    case "rollback":
      return serveEnd(holder, sweeper, request, call);
  }
}

/**
 * Handles a commit or rollback of a transaction record, and starts resolving the transaction's intents. The coordinator
 * may therefore exit as soon as it has the response.
 */
async function serveEnd(
  holder: Leaseholder,
  sweeper: Sweeper,
  request: RequestOf<"commit" | "rollback">,
  call: Call,
): Promise<Response> {
  const { owner, keys, spans } = request;
  requireAscending(keys);
  requireValid(
    spans?.every(({ start }) => start.length <= TRANSACTION_LIMITS.keyBytes) ?? true,
    "A span of intents must start at a key.",
  );
  const response = await (request.kind === "commit"
    ? serveCommit(holder, request, call)
    : serveRollback(holder, request));
  if (response.kind !== "status") return response;
  if (response.status === "aborted" && request.kind === "rollback") sweeper.finish(owner, null, request);
  if (response.status === "committed" && request.kind === "commit") {
    const others = keys.filter((key) => !contains(holder.period.bounds, key));
    sweeper.finish(owner, response.timestamp, { keys: others, spans });
  }
  return response;
}
