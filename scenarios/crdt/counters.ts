/** The scenario `crdt-counters`, which tests replicated counters and max and min registers under faults. */
import { counterSpec, extremumSpec } from "../../checkers/crdt/counters.ts";
import { keyedSpec } from "../../checkers/crdt/keyed.ts";
import { COUNTER_KINDS, KEYED_COUNTER_KINDS } from "../../systems/crdt-store/counters.ts";
import { type CrdtType, crdtScenario } from "./base.ts";
import type { Goal } from "../../run/goals/goal.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Combination } from "../../run/settings.ts";
import { listed } from "./index.ts";
import { restartGoal } from "./restarts.ts";

const increments: Pick<CrdtType, "call" | "always"> = {
  call: (random) => ({ f: "increment", value: random.between(1, 9) }),
  always: () => ({ f: "increment", value: 1 }),
};

const bothWays: Pick<CrdtType, "call" | "always"> = {
  ...increments,
  call: (random) => ({ f: random.pick(["increment", "decrement"]), value: random.between(1, 9) }),
};

const puts: Pick<CrdtType, "call" | "always"> = {
  call: (random) => ({ f: "put", value: random.between(-1_000_000, 1_000_000) }),
  always: () => ({ f: "put", value: 0 }),
};

const BOUNDED_CALLS = ["increment", "increment", "decrement", "decrement", "decrement", "transfer"];
/**
 * A call mix with few increments and many transfers. Replicas then depend on each other's decrement rights, so a delta
 * may arrive before the transfer that granted its rights.
 */
const SCARCE_CALLS = ["increment", "decrement", "transfer", "transfer", "transfer", "transfer"];

const BOUNDED_SPEC = counterSpec("bounded-counter", { isBounded: true });

const SETTINGS = {
  areRightsScarce: { kind: "boolean", about: "bounded counter: few increments and many transfers" },
} as const;

/**
 * Returns the calls on bounded counters with these keys, or on a single one. If all replicas are healed, each must
 * accept "reclaim", an increment that a store refuses until it has taken over the rights of its earlier boots.
 */
function bounded(keys: readonly string[]): Pick<CrdtType<typeof SETTINGS>, "call" | "always"> {
  const keyOf = (serial: number): { key?: string } => (keys.length === 0 ? {} : { key: keys[serial % keys.length]! });
  return {
    call: (random, _serial, { settings }) => {
      const f = random.pick(settings.areRightsScarce ? SCARCE_CALLS : BOUNDED_CALLS);
      return { f, value: random.between(1, 9), ...keyOf(random.below(keys.length + 1)) };
    },
    always: (serial, isWhole) => ({ f: isWhole ? "reclaim" : "increment", value: 1, ...keyOf(serial) }),
  };
}

const takeover = (what: string, settings: Combination): Goal => restartGoal(what, settings, "inheritances");

export const crdtCounters: Scenario = crdtScenario({
  ...listed("crdt-counters"),
  settings: SETTINGS,
  goals: [
    // With one peer, its confirmation can arrive before its state.
    takeover("a takeover of rights, with deltas", { type: ["bounded-counter"], mode: ["deltas"], nodes: [2] }),
    takeover("a takeover of rights, by key", { type: ["keyed-bounded-counters"] }),
    takeover("a takeover of rights, with operations", { type: ["bounded-counter"], mode: ["operations"] }),
  ],
  // After a restart, updates of a bounded counter wait for the peers' confirmations, for up to 60 rounds. A replica
  // looks for rights that were transferred to an earlier boot only when its number of rounds has doubled.
  livenessUsMax: 10_000_000,
  types: {
    "g-counter": { kind: COUNTER_KINDS["g-counter"]!, spec: counterSpec("g-counter"), ...increments },
    "pn-counter": { kind: COUNTER_KINDS["pn-counter"]!, spec: counterSpec("pn-counter"), ...bothWays },
    "bounded-counter": { kind: COUNTER_KINDS["bounded-counter"]!, spec: BOUNDED_SPEC, weight: 3, ...bounded([]) },
    "keyed-bounded-counters": {
      kind: KEYED_COUNTER_KINDS["keyed-bounded-counters"]!,
      spec: keyedSpec("keyed-bounded-counters", BOUNDED_SPEC),
      weight: 2,
      ...bounded(["k0", "k1"]),
    },
    counter: { kind: COUNTER_KINDS["counter"]!, spec: counterSpec("counter"), ...bothWays },
    "max-register": { kind: COUNTER_KINDS["max-register"]!, spec: extremumSpec("max-register", 1), ...puts },
    "min-register": { kind: COUNTER_KINDS["min-register"]!, spec: extremumSpec("min-register", -1), ...puts },
  },
});
