/**
 * Rules for the replicated map and its client service. A node merges every value that it receives unless it is
 * overloaded, performs each request once, refuses a request only for a valid reason, and responds with the value that
 * the operations define.
 */
import type { KvClock } from "../record.ts";
import type { KeyClock, Numbers, Operation, ServiceWire } from "./boundary.ts";
import { linesOf, type MapValues } from "./map-values.ts";
import type { NodeModel } from "./node.ts";
import { covers, equalClocks, shown } from "./values.ts";

export type MapLimits = Numbers<"pendingMax" | "rejectBytes">;

/**
 * A client request. `flaw` is the reason for which it must be refused, or null. `clock` is the key's new clock, once
 * the request has changed the key.
 */
type Request = { readonly message: ServiceWire; readonly flaw: string | null; clock?: KvClock };

/** The number of recent requests that a node remembers in order to recognize duplicates. */
const SEEN_MAX = 1_000;
/** A remote value may wait this long to be merged, and counts as pending meanwhile. */
const MERGE_US = 100_000;

export function mapRules(node: NodeModel, limits: MapLimits, values: MapValues): void {
  const obligations = node.obligations("membership-map");
  const seen = new Set<string>();
  /** The request that the node is handling, or null if that request is a duplicate. */
  let current: Request | null = null;
  const onRequest = answerRules(node, values, storageRules(node, limits));

  node.onReceived("service", (message) => {
    current = null;
    if (seen.has(message.command)) return;
    current = { message, flaw: message.type === "update" ? flawOf(node, limits, message) : null };
    if (seen.add(message.command).size > SEEN_MAX) seen.delete(seen.values().next().value!); // the set is not empty
    onRequest(current);
  });

  node.on("taken", ({ key, clock, before = {} }) => {
    if (node.handling?.layer !== "service") return;
    if (current === null) {
      obligations.fail(`changed ${key} for a request that it had performed`);
    } else if (current.flaw !== null) {
      obligations.fail(`changed ${key} for a request that it had to refuse (${current.flaw})`);
    } else if (current.message.type === "update" && current.message.key === key) {
      current.clock = clock;
      values.apply(key, current.message.updates, { seen: before, clock });
    }
  });
}

/** Returns the reason for which the node must refuse the operation, apart from overload, or null if there is none. */
function flawOf(node: NodeModel, { rejectBytes }: MapLimits, operation: Operation): string | null {
  const { updates } = operation;
  if (hasConflict(node, operation)) return "concurrency-violation";
  if (updates.some((update) => update.kind === "increment" && !Number.isInteger(update.amount))) return "invalid";
  if (updates.some((it) => it.kind === "add" && it.members.some((one) => typeof one !== "string"))) return "invalid";
  return updates.some((update) => update.kind === "assign" && update.value.length > rejectBytes) ? "too-large" : null;
}

function hasConflict({ held }: NodeModel, { key, context }: Operation): boolean {
  return context !== null && !equalClocks(context, held.get(key) ?? {});
}

/**
 * Registers the rules that a node merges received values and makes its changes durable. Returns a function that reports
 * whether the node may be overloaded, with `pendingMax` updates waiting.
 */
function storageRules(node: NodeModel, { pendingMax }: MapLimits): () => boolean {
  const obligations = node.obligations("membership-map");
  const merge = obligations.deadlines((key) => `merge the value of ${key} that it received`);
  const store = obligations.deadlines(() => "make its changes durable");
  /** For each key, the clock of the oldest received value that the node has yet to merge. */
  const pending = new Map<string, KvClock>();
  /** The number of changes in memory that are not yet durable. */
  let unsynced = 0;
  let offersUs: number[] = [];

  const mayOverflow = (): boolean => {
    offersUs = offersUs.filter((atUs) => node.nowUs - Math.max(atUs, node.awakeUs) <= MERGE_US);
    return unsynced + offersUs.length >= pendingMax;
  };

  const offer = ({ key, clock }: KeyClock): void => {
    if (!mayOverflow() && !pending.has(key) && !covers(node.held.get(key), clock)) {
      pending.set(key, clock);
      merge.expect(0, key);
    }
    offersUs.push(node.nowUs);
  };
  node.on("delivered", ({ entry }) => entry !== undefined && offer(entry));
  node.onReceived("entropy", (message) => {
    if (message.type === "entry") offer(message);
    else if (message.type === "entries") for (const entry of message.entries) offer(entry);
  });

  node.on("taken", ({ key, clock }) => {
    unsynced += 1;
    store.expectAfterDisk(0);
    if (!covers(clock, pending.get(key) ?? {})) return;
    pending.delete(key);
    merge.remove(key);
  });

  node.on("durable", () => {
    store.remove();
    if (--unsynced > 0) store.expectAfterDisk(0);
  });

  return mayOverflow;
}

/** Registers the rules for a node's responses to clients. Returns the function to call for each new request. */
function answerRules(node: NodeModel, values: MapValues, mayOverflow: () => boolean): (request: Request) => void {
  const obligations = node.obligations("membership-map");
  const answer = obligations.deadlines((command) => `answer the request ${command}`);
  const open = new Map<string, { readonly request: Request; readonly mayOverflow: boolean }>();

  node.onSent("service", (reply) => {
    const waiting = open.get(reply.command);
    if (waiting === undefined) return;
    open.delete(reply.command);
    answer.remove(reply.command);
    const { message, flaw, clock } = waiting.request;
    if (reply.type === "value") {
      if (clock !== undefined && !covers(reply.context, clock))
        obligations.fail(`answered with the clock ${shown(reply.context)}, which lacks its change ${shown(clock)}`);
      const expected = values.linesAt(reply.key, reply.context);
      if (expected !== null)
        obligations.equal(linesOf(reply.value), expected, `answered with a wrong value of ${reply.key}`);
    } else if (reply.type === "refused" && message.type === "update") {
      const refusal = `refused the request ${reply.command} as ${reply.error}`;
      const lacksReason =
        reply.error === "overflow"
          ? !waiting.mayOverflow && !mayOverflow()
          : reply.error !== "too-large" && flaw === null && !hasConflict(node, message);
      if (clock !== undefined) obligations.fail(`${refusal}, but had changed ${message.key} for it`);
      else if (lacksReason) obligations.fail(`${refusal} without a reason`);
    }
  });

  return (request) => {
    const { type, command } = request.message;
    if (type !== "update" && type !== "read" && type !== "send") return;
    open.set(command, { request, mayOverflow: mayOverflow() });
    answer.expectAfterDisk(0, command);
  };
}
