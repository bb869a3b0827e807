/** The clients of the KV scenarios. They use `createKvClient` in each of the ways that the manual allows. */
import type { Client } from "../../run/scenario.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Host } from "../../sim/host.ts";
import {
  createKvClient,
  type KvClient,
  type KvOperation,
  type KvOptions,
  type Outcome,
} from "../../systems/kv/index.ts";
import { bootUsOf } from "../untidy.ts";
import type { KvContext } from "./settings.ts";
import { asKv } from "./workload.ts";

/** Divisor of a client's lifetime in runs with short-lived sessions. */
const SHORT_LIVED_DIVISOR = 12;
/** Number of calls after which a client is replaced in runs with `sessions: "few"`. */
const FEW_CALLS = 20;
const SIDE_PAUSE_US_MAX = 80_000;

/** Returns the client of one process. With `readsAnywhere`, it first sends each read to a random server. */
export function storeClient(host: Host, context: KvContext, store: KvOptions, readsAnywhere: boolean): Client {
  const { settings, nodes, clients } = context;
  const lifetimeUs = settings.sessionTtlUs / (settings.sessions === "short-lived" ? SHORT_LIVED_DIVISOR : 1);
  const open = (): { client: KvClient; calls: number; endUs: number } => ({
    client: createKvClient(host, store),
    calls: 0,
    endUs: host.clock.monotonicUs() + lifetimeUs,
  });
  let current = open();
  const readers = readsAnywhere ? nodes.map((name) => createKvClient(host, onlyAt(store, name))) : [];
  if (settings.sessions !== "ample" && host.name === clients.at(-1))
    host.spawn("side-calls", () => makeSideCalls(host, context, (operation) => current.client.invoke(operation)));
  return {
    invoke: async (planned) => {
      const operation = asKv(planned);
      if (readsAnywhere && operation.f === "get") {
        const outcome = await readers[host.random.below(readers.length)]!.invoke(operation);
        if (outcome.type === "ok") return outcome;
      }
      const isUsedUp = settings.sessions === "few" && current.calls >= FEW_CALLS;
      if (isUsedUp || host.clock.monotonicUs() >= current.endUs) {
        current.client.close();
        current = open();
      }
      current.calls += 1;
      return await current.client.invoke(operation);
    },
  };
}

/** Returns the options of a client that knows one server, and makes about one attempt. */
function onlyAt({ founders: _, ...store }: KvOptions, name: string): KvOptions {
  return { ...store, members: [name], timeoutUs: store.attemptTimeoutUs! };
}

/**
 * Writes and reads a key of its own while the process's calls are open on the same client, which may be closed under
 * these calls. A read must return the last acknowledged value or one whose outcome was unknown. A stale read may return
 * any earlier value, but none whose write has failed.
 */
async function makeSideCalls(
  host: Host,
  { settings }: KvContext,
  invoke: (operation: KvOperation) => Promise<Outcome>,
): Promise<void> {
  const key = `side/${host.boot.incarnation}`;
  const outcomes = new Map<string | null, Outcome["type"]>([[null, "ok"]]);
  let acknowledged: string | null = null;
  while (host.clock.monotonicUs() - bootUsOf(settings) < chaosEndUs(settings)) {
    await host.timers.sleep(host.random.between(1, SIDE_PAUSE_US_MAX));
    const value = String(outcomes.size);
    const { type } = await invoke({ f: "put", key, value });
    outcomes.set(value, type);
    if (type === "ok") acknowledged = value;
    const isStaleOk = host.random.chance(300_000);
    const read = await invoke({ f: "get", key, isStaleOk });
    const written = read.type === "ok" ? outcomes.get(read.value) : undefined;
    const isPossible =
      read.type === "ok"
        ? written === "info" || read.value === acknowledged || (isStaleOk && written === "ok")
        : read.type === "fail";
    host.always(isPossible, "kv.outcomes", () => ({ read, isStaleOk, acknowledged, written: written ?? null }));
  }
}
