/**
 * A lesson that runs the range store with a clock offset beyond the declared bound. A leaseholder is partitioned from
 * its peers while its clock is far behind, so it still serves reads after a successor has accepted writes.
 */
import { type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import { rangesScenario } from "../ranges/cluster.ts";
import { ENGINE_SETTINGS } from "../ranges/engine.ts";
import { kvVariant } from "../ranges/kv.ts";
import { listed } from "./index.ts";

const FAULT = { hosts: ["leaseholder"], atUs: 1_200_000, forUs: 2_000_000 };
const BEHIND_US = 2_500_000;

const { specification: _specification, ...watched } = rangesScenario({
  ...kvVariant(listed("lesson-clock-offset")),
  settings: {
    exceedsBound: { kind: "choice", of: [true], others: [false], about: "false keeps the clock within the bound" },
    nodes: { kind: "choice", of: [3], about: "nodes" },
    clients: { kind: "choice", of: [2], about: "a writer and a reader" },
    keys: { kind: "choice", of: [1], about: "keys" },
    firstRanges: { kind: "choice", of: [1], about: "ranges, besides the metadata range" },
    splitRequestsPerSecond: { kind: "choice", of: [0], about: "no range splits" },
    operatorEveryUs: { kind: "choice", of: [0], about: "no operator" },
    isBalancing: { kind: "choice", of: [false], about: "leases stay where they are" },
    resultUs: { kind: "choice", of: [5_000_000], about: "how long results are kept for retries" },
    requestsMax: { kind: "choice", of: [1_024], about: "requests that a range handles at a time" },
    hasCheckQuorum: { kind: "choice", of: [false], about: "only its lease stops a leader that is cut off" },
    hasEngine: { ...ENGINE_SETTINGS.hasEngine, truePerMillion: 0 },
    hasDirectPath: { kind: "choice", of: [false], about: "a node's router sends messages to its own replicas too" },
    hasFaults: { kind: "choice", of: [true], others: [false], about: "whether faults are injected" },
  },
  kinds: ["partition", "clock-step", "clock-offset"],
  plan: (_random, { settings }) => ({
    format: 1,
    faults: [
      { kind: settings.exceedsBound ? "clock-offset" : "clock-step", byUs: -BEHIND_US, ...FAULT },
      { kind: "partition", shape: "isolate", ...FAULT },
    ],
  }),
  operations: () =>
    Array.from({ length: 100 }, (_, i): PlannedOperation[] => [
      { process: 0, afterUs: 80_000, f: "put", key: "k0", value: `v${i}` },
      { process: 1, afterUs: 40_000, f: "get", key: "k0", value: null },
    ]).flat(),
});

/**
 * The lesson runs without monitors and specifications, which would stop the run before a client sees the stale read.
 */
export const lessonClockOffset: Scenario = scenario({
  ...watched,
  watch: (control, context, options) => watched.watch!(control, context, { ...options, hasMonitors: false }),
});
