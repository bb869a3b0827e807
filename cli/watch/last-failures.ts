/**
 * Tracks the failures that `campaign --watch` has found, one for each kind. The next round runs them like corpus
 * entries. An edit shifts a run's events, so a failure counts as fixed only when its variations pass too.
 */
import * as path from "node:path";
import { entryOf } from "../../campaign/corpus/edit.ts";
import { corpusIdOf } from "../../campaign/corpus/file.ts";
import { refusalOf } from "../../campaign/corpus/report.ts";
import { hashJson, readRepro, type Repro } from "../../campaign/failures/repro.ts";
import { type RunChoice, select } from "../../campaign/runs/choose.ts";
import { isLastFailure } from "../../campaign/runs/run-name.ts";
import type { ShrunkFailure } from "../../campaign/shrink/failures.ts";
import type { RunLine } from "../../campaign/store/run-line.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { Scenario } from "../../run/scenario.ts";
import { counted } from "../../runtime/text/numbers.ts";

/**
 * A failure from an earlier round of `--watch`. `requirementsHash` is a hash of the scenario's faults, settings,
 * plan and script at that time.
 */
export type LastFailure = {
  readonly kind: string;
  readonly repro: Repro;
  readonly requirementsHash: string;
  readonly shrunk?: Repro;
};

type Print = (line: string) => void;

export class LastFailures {
  open: readonly LastFailure[];
  /** For each scenario of this round, the hash of its faults, settings, plan and script. */
  #requirementsHash: ReadonlyMap<string, string> = new Map();

  constructor(open: readonly LastFailure[]) {
    this.open = open;
  }

  /**
   * Returns the repros to rerun in this round. Drops failures whose scenario is gone or has changed its faults or
   * settings. Throws UsageError if a scenario cannot be loaded.
   */
  async repros(choice: RunChoice, print: Print): Promise<Repro[]> {
    const selected = await select(choice);
    this.#requirementsHash = new Map(
      selected.map(({ scenario }) => [scenario.name, requirementsHashOf(scenario, choice)]),
    );
    for (const failure of this.open) {
      const requirementsHash = this.#requirementsHash.get(failure.repro.scenario);
      const why =
        requirementsHash === undefined ? "its scenario is gone" : "the scenario's faults or settings have changed";
      if (requirementsHash !== failure.requirementsHash) this.#drop(failure, `not run again, because ${why}`, print);
    }
    return this.open.map(({ repro }) => repro);
  }

  /**
   * Processes one run result of the round, and drops an earlier failure that now passes or cannot run. Returns false
   * only if it cannot run.
   */
  take(line: RunLine, print: Print): boolean {
    const isOwn = ({ repro }: LastFailure): boolean =>
      repro.scenario === line.scenario && corpusIdOf(repro) === line.corpusId;
    const failure = line.isCorpus ? this.open.find(isOwn) : undefined;
    if (failure === undefined) return true;
    const refusal = refusalOf(line);
    const { nearRuns = 0, unknownRuns = 0, isCut } = line.entry ?? {};
    const near = counted(nearRuns - unknownRuns, "variation");
    if (refusal !== undefined) this.#drop(failure, `not run again: ${refusal.replace(/\s*\n\s*/g, " ")}`, print);
    else if (line.verdict === "held" && !isCut) this.#drop(failure, `gone: its run and ${near} of it hold`, print);
    return refusal === undefined;
  }

  /** Records the example run of each kind of failure in the report, replacing an earlier failure of the same kind. */
  addKindsOf({ failureKinds = [] }: CampaignReport): void {
    for (const row of failureKinds) {
      // Skip known failures and real corpus entries, because every campaign runs the corpus anyway.
      if (row.repro === null || row.known !== undefined || (row.isCorpus && !isLastFailure(row))) continue;
      const { repro } = entryOf(path.dirname(row.repro));
      const own = this.open.filter((each) => each.repro.scenario === row.scenario);
      if (own.some((each) => corpusIdOf(each.repro) === corpusIdOf(repro))) continue;
      const others = this.open.filter((each) => !own.includes(each) || each.kind !== row.kind);
      this.open = [...others, { kind: row.kind, repro, requirementsHash: this.#requirementsHash.get(row.scenario)! }];
    }
  }

  addShrunk(shrunk: readonly ShrunkFailure[]): void {
    this.open = this.open.map((failure) => {
      const own = shrunk.find(({ kind, first }) => kind === failure.kind && first.scenario === failure.repro.scenario);
      return own === undefined ? failure : { ...failure, shrunk: readRepro(own.file) };
    });
  }

  #drop(failure: LastFailure, why: string, print: Print): void {
    print(`${failure.repro.scenario}: the last failure (${failure.kind}) is ${why}`);
    this.open = this.open.filter((each) => each !== failure);
  }
}

function requirementsHashOf({ faults, settings, plan, script }: Scenario, choice: RunChoice): string {
  const parts = [faults, settings, plan, script, choice.plan?.value];
  return hashJson(JSON.stringify(parts, (_, value) => (typeof value === "function" ? `${value}` : value)));
}
