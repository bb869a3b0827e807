/** Which runs the known entries of the corpus excuse (docs/campaigns/ci.md). */
import type { ResolvedInput } from "../../run/result.ts";
import { isNeighbour } from "./neighbours.ts";
import { isKindOf, isKnown } from "../failures/kinds.ts";
import { inputsOf, type Repro } from "../failures/repro.ts";
import type { RunLine } from "../store/run-line.ts";
import type { PlannedRun } from "../runs/run-plan.ts";

/** The property of a run that only an unconfirmed entry would excuse. */
export const UNCONFIRMED_PROPERTY = "known-failure";

/** `isConfirmed`: the entry has shown the kind in this campaign. */
type Excuse = { readonly repro: Repro; readonly kind: string; readonly isConfirmed: boolean };
type Reasons = NonNullable<RunLine["known"]>;

export class KnownFailures {
  readonly #excuses: Excuse[] = [];

  add(excuse: Excuse): void {
    this.#excuses.push(excuse);
  }

  /**
   * The reasons of the known ones among the kinds of a run. An ordinary entry's own kind is not known, because its bug
   * may be back, unless the run is a neighbour, and another of its neighbours was kept as a known failure.
   */
  reasons(
    run: Omit<PlannedRun, "input">,
    kinds: readonly string[],
    counts = (_excuse: Excuse): boolean => true,
  ): Reasons {
    const { entry, kept } = run;
    const applies = ({ repro, kind }: Excuse): boolean =>
      kept === undefined ||
      kept.kept?.known !== undefined ||
      !isOwnKind(kept, kind) ||
      (run.isNeighbour === true && repro.input.seed === kept.input.seed && inputsOf(repro).some(isNeighbour));
    const own = this.#excuses.filter(
      ({ repro, kind }) => repro.scenario === entry.scenario.name && kinds.includes(kind),
    );
    return Object.fromEntries(
      own.filter((each) => applies(each) && counts(each)).map(({ repro, kind }) => [kind, repro.kept!.known!]),
    );
  }

  /** The line with what is known of it. */
  mark(run: PlannedRun, line: RunLine): RunLine {
    const { kinds = [] } = line;
    const hasFaults = run.isCorpus || Object.keys(line.faults).length + (run.input.choices?.length ?? 0) > 0;
    const fits = ({ repro, kind }: Excuse): boolean => hasFaults || !needsFaults(repro, kind);
    const known = this.reasons(run, kinds, fits);
    const denied = Object.entries(this.reasons(run, kinds)).filter(([kind]) => !Object.hasOwn(known, kind));
    const marked = {
      ...line,
      ...(Object.keys(known).length > 0 && { known }),
      ...(denied.length > 0 && { knownWithFaults: Object.fromEntries(denied) }),
    };
    const confirmed = this.reasons(run, kinds, (each) => fits(each) && each.isConfirmed);
    const doubted = kinds.find((kind) => !Object.hasOwn(confirmed, kind));
    if (!isKnown(marked) || doubted === undefined) return marked;
    const reason = `it fails with "${doubted}", and the known entry of that kind did not reproduce in the time it had`;
    return {
      ...line,
      verdict: "unknown",
      properties: [{ name: UNCONFIRMED_PROPERTY, verdict: "unknown", reason, monitor: false }],
    };
  }
}

/** Whether an entry has shown this kind only in runs with faults. */
export function needsFaults(repro: Repro, kind: string): boolean {
  const hasFaults = ({ plan, choices }: ResolvedInput): boolean =>
    choices.length > 0 || (Array.isArray(plan?.faults) && plan.faults.some((fault) => fault?.struck !== undefined));
  return repro.kept?.kindsWithoutFaults?.includes(kind) !== true && inputsOf(repro).every(hasFaults);
}

export function withoutFaults(input: ResolvedInput): ResolvedInput {
  return { ...input, plan: { format: 1, faults: [] }, choices: [] };
}

/** A repro of an earlier release has only its property. Otherwise the anomaly decides: its check may have been renamed. */
export function isOwnKind({ kinds, property }: Repro, kind: string): boolean {
  const anomalyOf = (each: string): string => each.slice(each.indexOf(": ") + 1);
  if (kinds === undefined) return property !== null && isKindOf(kind, property);
  return kinds.some((each) => anomalyOf(each) === anomalyOf(kind));
}
