/** Calls the checks of a scenario on the history of a run. */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import type { Limits, Scenario, ScenarioContext, Watch } from "../scenario.ts";
import type { NamedVerdict } from "./claims.ts";
import { catching, type RunError } from "./run-error.ts";

export type Checkable = {
  readonly scenario: Scenario;
  readonly context: ScenarioContext;
  readonly history: readonly HistoryEvent[];
  /** In a run that repeats its final reads after further writes: the history before those writes. */
  readonly earlier?: readonly HistoryEvent[] | null;
  readonly watch: Watch;
  readonly insight?: unknown;
  readonly limits: Pick<Limits, "checkerStepsMax">;
  /** If set, only the check with this name runs. Null runs all checks. */
  readonly soughtProperty: string | null;
  /** True if the run has final operations, but ended before all had completed. */
  readonly lacksFinal?: boolean;
  /** If true, each check gives up after a tenth of its steps (`RunOptions.isCheckedBriefly`). */
  readonly isBrief?: boolean;
  readonly isTraced?: boolean;
};

/**
 * The results of a scenario's checks. `skipped` names the checks that did not run because the final operations were
 * incomplete.
 */
export type Checked = { readonly named: NamedVerdict[]; readonly skipped: string[]; readonly runErrors: RunError[] };

const BRIEF_SHARE = 0.1;

export function checkHistory(checkable: Checkable): Checked {
  const { scenario, context, history, earlier, watch, limits, soughtProperty, insight, lacksFinal, isBrief } =
    checkable;
  const checked: Checked = { named: [], skipped: [], runErrors: [] };
  const stepsMax = Math.floor(limits.checkerStepsMax / scenario.checks.length);
  const witness = catching(checked.runErrors, () => watch.witness?.());
  const seen = witness === undefined || witness === null ? {} : { witness };
  const optional = { ...seen, ...(insight ? { insight } : {}), ...(checkable.isTraced && { isTraced: true }) };
  for (const { name, check, needsFinal = scenario.checksNeedFinal ?? true } of scenario.checks) {
    if (soughtProperty !== null && soughtProperty !== name) continue;
    if (needsFinal && lacksFinal === true) {
      checked.skipped.push(name);
      continue;
    }
    // Give each check its own copy of the history, so that a check which sorts it in place does not disturb the next.
    const within = (steps: number, entries = history): Verdict =>
      check({ ...context, history: [...entries], stepsMax: steps, ...optional });
    const brief = isBrief ? catching([], () => within(Math.ceil(BRIEF_SHARE * stepsMax))) : null;
    // Repeat a failed brief check with the full budget, because the evidence can depend on the budget, and a replay
    // must show the same.
    const verdict =
      brief !== null && brief.kind !== "invalid" ? brief : catching(checked.runErrors, () => within(stepsMax));
    if (verdict === null) continue;
    // Repeated reads only lengthen the proof of a violation that the first final reads show, so prefer that proof.
    const first = earlier && reachesBeyond(verdict, earlier) ? catching([], () => within(stepsMax, earlier)) : null;
    checked.named.push({ name, verdict: first?.kind === "invalid" ? first : verdict, monitor: false });
  }
  return checked;
}

function reachesBeyond(verdict: Verdict, prefix: readonly HistoryEvent[]): boolean {
  return verdict.kind === "invalid" && verdict.evidence.proof.some(({ call }) => call > (prefix.at(-1)?.index ?? -1));
}
