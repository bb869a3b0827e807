/** The setting and the checks for SQL scenarios in which each run draws its workload. */
import type { Check } from "../../run/scenario.ts";
import { APPEND_LISTS } from "./append.ts";
import { BANK } from "./bank.ts";
import { BULK } from "./bulk.ts";
import { QUEUE } from "./queue.ts";
import { UNIQUE } from "./unique.ts";
import { checksOf, type Workload } from "./workload.ts";

const WORKLOADS = { bank: BANK, append: APPEND_LISTS, unique: UNIQUE, queue: QUEUE, bulk: BULK };

export const WORKLOAD_SETTING = {
  kind: "choice",
  of: ["bank", "append", "unique", "queue", "bulk"],
  about: "that of the scenario sql-<name>; bulk: statements over many rows",
} as const;

export function drawnWorkload({ settings }: { readonly settings: object }): Workload {
  return WORKLOADS[(settings as { readonly workload: keyof typeof WORKLOADS }).workload];
}

/** Runs all checks of the workload that the run drew, and returns the worst verdict. */
export const DRAWN_CHECKS: Check = {
  name: "workload",
  check: (run) => {
    const verdicts = checksOf(drawnWorkload(run)).map(({ check }) => check(run));
    const first = (wanted: string) => verdicts.find(({ kind }) => kind === wanted);
    return first("invalid") ?? first("unknown") ?? verdicts[0]!;
  },
};
