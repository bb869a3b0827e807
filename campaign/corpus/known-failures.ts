/**
 * Decides which failed runs are tolerated because they match a known failure in the corpus (docs/campaigns/corpus.md).
 */
import type { ResolvedInput } from "../../run/result.ts";
import { isNeighbour } from "./neighbours.ts";
import { isKindOf, isKnown, type Kinds, namesOf } from "../failures/kinds.ts";
import { inputsOf, type Repro } from "../failures/repro.ts";
import type { RunLine } from "../store/run-line.ts";
import { isFromCorpus, type PlannedRun } from "../runs/run-plan.ts";
import { SCRIPT_PROPERTY } from "../../run/script/records.ts";

/**
 * The property reported as unknown for a run that matches a known failure whose corpus entry did not reproduce in time.
 */
export const UNCONFIRMED_PROPERTY = "known-failure";

/**
 * One kind of failure that a known-failure entry of the corpus tolerates. `shownAs` has the current names of the stored
 * `kind`. It is empty unless the entry has reproduced that kind in this campaign.
 */
type KnownKind = { readonly repro: Repro; readonly kind: string; readonly shownAs: readonly string[] };
type Reasons = NonNullable<RunLine["known"]>;

export class KnownFailures {
  readonly #kinds: KnownKind[] = [];

  add(knownKind: KnownKind): void {
    this.#kinds.push(knownKind);
  }

  /**
   * Maps each of a run's kinds of failure that is a known failure to the reason stored with it. The kind for which an
   * ordinary corpus entry was kept is not tolerated in that entry's runs, because its bug may be back. The exception is
   * a variation of the entry, if another of its variations was kept as a known failure.
   */
  reasons(
    run: Pick<PlannedRun, "entry" | "origin" | "kept">,
    found: Kinds,
    counts = (_kind: KnownKind): boolean => true,
  ): Reasons {
    const { entry, kept } = run;
    const applies = ({ repro, kind }: KnownKind, names: readonly string[]): boolean =>
      kept === undefined ||
      kept.kept?.known !== undefined ||
      ![kind, ...names].some((name) => isOwnKind(kept, name)) ||
      (run.origin === "variation" && repro.input.seed === kept.input.seed && inputsOf(repro).some(isNeighbour));
    const own = this.#kinds.filter((each) => each.repro.scenario === entry.scenario.name && counts(each));
    const reasons = (found.kinds ?? []).flatMap((kind) => {
      const names = namesOf(found, kind);
      // In 0.6.0, several steps of a script could share a name. So if the entry's own run failed at a script step,
      // match only that step, and not the stored name.
      const isNamed = (each: KnownKind): boolean =>
        names.includes(each.kind) && !(isKindOf(kind, SCRIPT_PROPERTY) && each.shownAs.length > 0);
      const matching = own.filter((each) => isNamed(each) || each.shownAs.includes(kind));
      return matching.filter((each) => applies(each, names)).map(({ repro }) => [kind, repro.kept!.known!]);
    });
    return Object.fromEntries(reasons);
  }

  /**
   * Returns the result line, annotated with the known failures that it matches. If the run is tolerated only by an
   * entry that has not reproduced in this campaign, its verdict becomes unknown.
   */
  mark(run: PlannedRun, line: RunLine): RunLine {
    const { kinds = [] } = line;
    const hasFaults = isFromCorpus(run) || Object.keys(line.faults).length + (run.input.choices?.length ?? 0) > 0;
    const fits = ({ repro, kind }: KnownKind): boolean => hasFaults || !needsFaults(repro, kind);
    const known = this.reasons(run, line, fits);
    const denied = Object.entries(this.reasons(run, line)).filter(([kind]) => !Object.hasOwn(known, kind));
    const marked = {
      ...line,
      ...(Object.keys(known).length > 0 && { known }),
      ...(denied.length > 0 && { knownWithFaults: Object.fromEntries(denied) }),
    };
    const confirmed = this.reasons(run, line, (each) => fits(each) && each.shownAs.length > 0);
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

/** Returns true if a corpus entry has shown this kind of failure only in runs with faults. */
export function needsFaults(repro: Repro, kind: string): boolean {
  const hasFaults = ({ plan, choices }: ResolvedInput): boolean =>
    choices.length > 0 || (Array.isArray(plan?.faults) && plan.faults.some((fault) => fault?.struck !== undefined));
  return repro.kept?.kindsWithoutFaults?.includes(kind) !== true && inputsOf(repro).every(hasFaults);
}

/**
 * Returns true if `kind` is a kind of failure for which the corpus entry was kept. Only the anomalies are compared,
 * because the check may have been renamed. For an old repro without kinds, the property is compared.
 */
export function isOwnKind({ kinds, property }: Repro, kind: string): boolean {
  const anomalyOf = (each: string): string => each.slice(each.indexOf(": ") + 1);
  if (kinds === undefined) return property !== null && isKindOf(kind, property);
  return kinds.some((each) => anomalyOf(each) === anomalyOf(kind));
}
