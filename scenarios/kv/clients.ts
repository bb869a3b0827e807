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

/** With `sessions: "short-lived"`, a client is replaced after the session TTL divided by this number. */
const SHORT_LIVED_DIVISOR = 12;
/** Number of calls after which a client is replaced in runs with `sessions: "few"`. */
const FEW_CALLS = 20;
const SIDE_PAUSE_US_MAX = 80_000;
/** The number of concurrent callers in a burst of calls. It exceeds a client's limit of 64 calls in flight. */
const BURST_CALLERS = 80;
/**
 * How many callers of a burst write, while the others only read. The number is small, because each write may register a
 * session, which enlarges every later snapshot.
 */
const BURST_WRITERS = 4;
/**
 * After its timeout, a call must end within this many sleeps of `GRACE_STEP_US`. The check counts sleeps instead of
 * elapsed time, so that a long pause of the host uses up only one sleep.
 */
const GRACE_STEPS = 6;
const GRACE_STEP_US = 50_000;

type Invoke = (operation: KvOperation) => Promise<Outcome>;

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
  const readers = readsAnywhere
    ? nodes.map((name) => createKvClient(host, onlyAt(store, name, settings.attemptTimeoutUs)))
    : [];
  if (settings.sessions !== "ample" && host.name === clients.at(-1)) {
    host.spawn("side-calls", () => makeSideCalls(host, context, (operation) => current.client.invoke(operation)));
    // Make bursts only over datagrams. Over TCP, servers could still hold a burst's sockets at the final leak check.
    if (store.raft?.transport === "datagrams") host.spawn("burst", () => makeBurst(host, context, store));
  }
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

/** Returns options for a KV client that contacts only the server `name`, and gives up after `timeoutUs`. */
function onlyAt({ founders: _, ...store }: KvOptions, name: string, timeoutUs: number): KvOptions {
  return { ...store, members: [name], timeoutUs };
}

/**
 * Writes and reads an extra key through the workload's KV client, concurrently with the workload's calls. This also
 * tests closing a client during a call, because the workload replaces its client from time to time.
 */
async function makeSideCalls(host: Host, { settings }: KvContext, invoke: Invoke): Promise<void> {
  const own = ownKey(host, `side/${host.boot.incarnation}`, invoke);
  while (host.clock.monotonicUs() - bootUsOf(settings) < chaosEndUs(settings)) {
    await host.timers.sleep(host.random.between(1, SIDE_PAUSE_US_MAX));
    await own.write();
    await own.read();
  }
}

/** Makes a burst of more concurrent calls than one client can have in flight, and checks that all end in time. */
async function makeBurst(host: Host, { settings }: KvContext, store: KvOptions): Promise<void> {
  await host.timers.sleep(host.random.between(1, settings.chaosUs));
  if (host.clock.monotonicUs() - bootUsOf(settings) >= chaosEndUs(settings)) return;
  const timeoutUs = 2 * settings.attemptTimeoutUs;
  const client = createKvClient(host, { ...store, timeoutUs });
  let open = 2 * BURST_CALLERS;
  const invoke: Invoke = (operation) => client.invoke(operation).finally(() => open--);
  for (let caller = 0; caller < BURST_CALLERS; caller++) {
    const own = ownKey(host, `burst/${host.boot.incarnation}/${caller}`, invoke);
    host.spawn("burst-caller", async () => {
      await (caller % (BURST_CALLERS / BURST_WRITERS) === 0 ? own.write() : own.read());
      await own.read();
    });
  }
  // Wait for two timeouts, each with its grace period, because each caller makes two calls in a row.
  for (let call = 0; call < 2; call++) {
    await host.timers.sleep(timeoutUs);
    for (let step = 0; step < GRACE_STEPS; step++) await host.timers.sleep(GRACE_STEP_US);
  }
  host.always(open === 0, "kv.outcomes", () => ({ callsPastTheirTimeout: open, timeoutUs }));
  client.close();
}

/**
 * Returns functions that write and read a key which no other caller uses. A read must return the last acknowledged
 * value, or one whose write had an unknown outcome. A stale read may return any earlier value, unless its write failed.
 */
function ownKey(host: Host, key: string, invoke: Invoke): { write(): Promise<void>; read(): Promise<void> } {
  const outcomes = new Map<string | null, Outcome["type"]>([[null, "ok"]]);
  let acknowledged: string | null = null;
  return {
    write: async () => {
      const value = String(outcomes.size);
      const { type } = await invoke({ f: "put", key, value });
      outcomes.set(value, type);
      if (type === "ok") acknowledged = value;
    },
    read: async () => {
      const isStaleOk = host.random.chance(300_000);
      const read = await invoke({ f: "get", key, isStaleOk });
      const written = read.type === "ok" ? outcomes.get(read.value) : undefined;
      const isPossible =
        read.type === "ok"
          ? written === "info" || read.value === acknowledged || (isStaleOk && written === "ok")
          : read.type === "fail";
      host.always(isPossible, "kv.outcomes", () => ({ read, isStaleOk, acknowledged, written: written ?? null }));
    },
  };
}
