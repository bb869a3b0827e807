/**
 * Sets up the transaction monitor, the condition that cleanup finishes after healing, and the protocol cases that a
 * campaign must reach.
 */
import { TransactionMonitor } from "../../checkers/transactions/monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { PREFIXES } from "../../systems/ranges/keys.ts";
import type { Row } from "../../systems/transactions/rows.ts";
import { inspectNodes, type LiveNodes, rowsOf } from "../ranges/nodes.ts";

/**
 * Time allowed after healing for transaction cleanup: recovery of the ranges, then a transaction's expiry, the
 * retention time and three sweeps.
 */
const CLEAN_WITHIN_US = 10_000_000;

const PATHS: { readonly [path: string]: string } = {
  "one-phase": "a transaction commits in one phase",
  commit: "a transaction commits by its record",
  uncertainty: "a snapshot moves past an uncertain version",
  refresh: "a commit refreshes its reads",
  push: "a reader pushes a transaction",
  wound: "an older writer aborts a transaction",
  expired: "a record is aborted after its heartbeats stopped",
  missing: "a transaction expires without a record",
  "kept-alive": "heartbeats keep a transaction alive until it commits",
  "late-intent": "an intent is written again after the commit",
  ambiguous: "a commit is ambiguous",
  collected: "old versions are collected",
};

export const ALL_PATHS: readonly string[] = Object.keys(PATHS);
/**
 * The protocol cases that the locking scenarios must reach. Two are left out, because writers that wait for locks
 * seldom encounter each other's write intents.
 */
export const LOCKING_PATHS: readonly string[] = ALL_PATHS.filter((path) => path !== "wound" && path !== "late-intent");

export function watchTransactions(
  control: Control,
  {
    nodes,
    settings,
  }: {
    readonly nodes: readonly string[];
    readonly settings: { readonly retentionUs: number; readonly offsetUsMax: number };
  },
  options: WatchOptions,
  paths: readonly string[],
): Watch {
  const monitor = new TransactionMonitor(settings);
  const live = inspectNodes(control);
  const count = (path: string): number => monitor.paths.get(path) ?? 0;
  return {
    monitors: watchMonitors(control, nodes, options, [monitor]).monitors,
    silently: [
      {
        name: "transactions-cleaned-up",
        withinUs: CLEAN_WITHIN_US,
        pending: () => monitor.leftover() ?? untidyRow(live),
      },
    ],
    counts: () => ({ onePhaseCommits: count("one-phase"), twoPhaseCommits: count("commit") }),
    sometimes: () => Object.fromEntries(paths.map((path) => [`txn: ${PATHS[path]}`, count(path) > 0])),
  };
}

/**
 * Checks that cleanup really changed the stored rows: each must hold exactly one value, and no intent or transaction
 * record. Returns a description of the first row that does not, or null.
 */
function untidyRow(nodes: LiveNodes): string | null {
  for (const [key, { history, intent, record }] of rowsOf<Row>(nodes, PREFIXES.transactions)) {
    const isTidy = intent === null && record === null && history?.older === null && history.value !== null;
    if (!isTidy) return `the row of ${JSON.stringify(key)} is not cleaned up`;
  }
  return null;
}
