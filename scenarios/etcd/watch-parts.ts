/**
 * The kv-watch scenario. Half of the clients write, and the others watch single keys or ranges, with filters, fragments
 * and progress notifications. Their events are compared with those of the clients that watch all keys.
 */
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Random } from "../../sim/random.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { drawWatches } from "./draw-edge.ts";
import { ALL_KEYS, etcdKeys } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";
import { etcdOperations, watching, WATCHERS } from "./workload.ts";

/** The share of watch operations that put several watches on one connection. */
const MANY_PER_MILLION = 350_000;

const SLOW_PER_MILLION = 60_000;
/** How long a slow reader stalls: long enough for the clients to compact several times. */
const STALL_US = { min: 1_000_000, max: 2_500_000 };

export const kvWatch: Scenario = etcdScenario({
  ...listed("kv-watch"),
  settings: {
    windowBytes: {
      kind: "choice",
      of: [65_536, 2_048, 1_024],
      about: "buffer size of a connection; small buffers cause backpressure",
    },
    compactions: {
      kind: "choice",
      of: ["far", "near"],
      about: "how close to the newest revision clients compact; near often overtakes slow watchers",
    },
  },
  operations: watchOperations,
});

export function watchOperations(random: Random, context: EtcdContext, turns?: number): PlannedOperation[] {
  const parts = random.fork("parts");
  const many = random.fork("many");
  const slow = random.fork("slow");
  return etcdOperations(random, context, turns).map((operation) => {
    const isAsItWas = operation.process < WATCHERS || operation.process % 2 === 0;
    if (isAsItWas) return operation;
    if (slow.chance(SLOW_PER_MILLION)) return { ...operation, f: "watch-many", value: slowReaderOf(slow) };
    if (many.chance(MANY_PER_MILLION))
      return { ...operation, ...drawWatches({ random: many, keys: etcdKeys(context) }) };
    return { ...operation, f: "watch", value: partOf(parts, context) };
  });
}

/**
 * Plans several watches of all keys on one connection. The reader stalls, so that the connection fills, and then
 * catches up.
 */
function slowReaderOf(random: Random): PlainJson {
  const create = { create_request: { ...ALL_KEYS, prev_kv: true }, forUs: 1 };
  const stall = { isStalled: true, forUs: random.between(STALL_US.min, STALL_US.max) };
  return { steps: [create, create, create, create, stall, { forUs: 300_000 }] };
}

function partOf(random: Random, context: EtcdContext): PlainJson {
  const { value } = watching(random, 0);
  const range = random.chance(500_000) ? { key: random.pick(etcdKeys(context)), range_end: "" } : ALL_KEYS;
  return {
    ...(value as { readonly forUs: number }),
    ...range,
    filters: random.pick([[], [], ["NOPUT"], ["NODELETE"]]),
    fragment: random.chance(500_000),
    progress_notify: random.chance(500_000),
    watch_id: random.below(3),
    ...random.pick<Fields>([{}, { isCanceled: true }, { isFollowed: true }]),
  };
}
