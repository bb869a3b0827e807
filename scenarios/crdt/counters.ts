/** The scenario `crdt-counters`, which tests replicated counters and max and min registers under faults. */
import { counterSpec, extremumSpec } from "../../checkers/crdt/counters.ts";
import { COUNTER_KINDS } from "../../systems/crdt-store/counters.ts";
import { type CrdtType, crdtScenario } from "./base.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";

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

export const crdtCounters: Scenario = crdtScenario({
  ...listed("crdt-counters"),
  settings: { areRightsScarce: { kind: "boolean", about: "bounded counter: few increments and many transfers" } },
  types: {
    "g-counter": { kind: COUNTER_KINDS["g-counter"]!, spec: counterSpec("g-counter"), ...increments },
    "pn-counter": { kind: COUNTER_KINDS["pn-counter"]!, spec: counterSpec("pn-counter"), ...bothWays },
    "bounded-counter": {
      kind: COUNTER_KINDS["bounded-counter"]!,
      spec: counterSpec("bounded-counter", { isBounded: true }),
      ...increments,
      weight: 2,
      call: (random, _serial, { settings }) => {
        const f = random.pick(settings.areRightsScarce ? SCARCE_CALLS : BOUNDED_CALLS);
        return { f, value: random.between(1, 9) };
      },
    },
    counter: { kind: COUNTER_KINDS["counter"]!, spec: counterSpec("counter"), ...bothWays },
    "max-register": { kind: COUNTER_KINDS["max-register"]!, spec: extremumSpec("max-register", 1), ...puts },
    "min-register": { kind: COUNTER_KINDS["min-register"]!, spec: extremumSpec("min-register", -1), ...puts },
  },
});
