/**
 * The scenario `txn-calm`: the workload of `txn-append`, with and without locks, on a cluster without faults, splits or
 * moves. A transaction may fail only through contention.
 */
import { PromptnessMonitor } from "../../checkers/transactions/promptness-monitor.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Check, Scenario } from "../../run/scenario.ts";
import { txnScenario } from "./base.ts";
import { listed } from "./index.ts";
import { APPENDING } from "./micro-operations.ts";
import { TXN_SETTINGS } from "./settings.ts";

const NAME = "failures-need-contention";
const STILL = { healing: "all", operatorEveryUs: 0, isBalancing: false, mergePerMille: 0, splitRequestsPerSecond: 0 };
const AMPLE = { splitBytes: 1_000_000, requestsMax: 1_024, timeoutUs: 5_000_000, resultUs: 5_000_000 };
const TIMES = { heartbeatUs: 100_000, retentionUs: 500_000, electionTimeoutUsMin: 150_000, chaosUs: 2_000_000 };
const FIXED = Object.entries({ ...STILL, ...AMPLE, ...TIMES, isSteady: true, mishapsPerMille: 0 });
const ABOUT = "fixed, so that nothing but contention disturbs a transaction";
/**
 * A transaction slower than this may fail even without contention, because its snapshot or its transaction record can
 * expire.
 */
const SLOW_US = 250_000;
const CAUSES: readonly unknown[] = ["conflict", "aborted", "too-old", "deadlock", "lock-lost"];

const CONTENDED: Check = {
  name: NAME,
  check: ({ history, clients }) => {
    const mayFail = (i: number): boolean => clients.length > 1 || history[i]!.timeUs - history[i - 1]!.timeUs > SLOW_US;
    const failed = history.find(({ error }, i) => error !== undefined && !(CAUSES.includes(error) && mayFail(i)));
    if (failed === undefined) return validVerdict(NAME, history.length / 2);
    return invalidVerdict(NAME, history.length / 2, [`a transaction ended with "${failed.error}" without a cause.`]);
  },
};

export const txnCalm: Scenario = txnScenario({
  ...listed("txn-calm"),
  ...APPENDING,
  kinds: [],
  settings: {
    ...Object.fromEntries(FIXED.map(([name, value]) => [name, { kind: "choice", of: [value], about: ABOUT }])),
    clients: { kind: "choice", of: [1, 3, 4], about: "client processes" },
    lockers: { ...TXN_SETTINGS.lockers, of: ["none", "most", "all", "all"], others: [] },
  },
  checks: [...APPENDING.checks, CONTENDED],
  watch: (control, { nodes }, options) => ({
    monitors: watchMonitors(control, nodes, options, [new PromptnessMonitor()]).monitors,
  }),
  paths: ["one-phase", "commit"],
});
