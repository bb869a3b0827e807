/** Adds up what the entries of the corpus did in a campaign. */
import { compareText } from "../../checkers/values.ts";
import { seedbedCommand } from "../../runtime/packages/package-manager.ts";
import { shortId } from "./file.ts";
import { type DeletedRule, deletedRulesOf } from "../failures/deleted-rules.ts";
import { isKnown } from "../failures/kinds.ts";
import type { Repro } from "../failures/repro.ts";
import { isLastFailure } from "../runs/run-name.ts";
import type { PlannedRun } from "../runs/run-plan.ts";
import type { RunLine } from "../store/run-line.ts";

/** The property of an entry that its scenario cannot run. Such an entry gives exit code 64. */
export const ENTRY_PROPERTY = "corpus-entry";

/** The properties that 0.5.0 checked without a declaration. */
const IMPLICIT = /^((scenario|system|no-uncaught)-error|(no-crash|endless)-loop|bounded|final-reads|specification)$/;

/** An entry, as `corpus list` names it. */
export type EntryName = { readonly scenario: string; readonly id: string };

/** The arguments of a `keep --known` that would record what the entry shows now. */
export type Repair = { readonly repro?: string; readonly known?: string };

export type CorpusReport = {
  /** How many entries ran, and how many of those are known failures. */
  readonly entries: number;
  readonly known: number;
  /** The runs near entries, and how many of them had no verdict. */
  readonly nearRuns: number;
  readonly unknownRuns: number;
  /** For how many entries the time limit ended the search. */
  readonly cut: number;
  /** The entries that fail the campaign. `isNear`: a neighbour failed, and the recorded runs did not. */
  readonly failed: readonly (EntryName & Repair & { readonly isNear: boolean; readonly isOtherKind?: true })[];
  /** The known entries that no longer reproduce, and so excuse nothing. With `kinds`, that is true only of those. */
  readonly gone: readonly (EntryName & Repair & { readonly kinds?: readonly string[] })[];
  /** The known entries whose search was cut before it reproduced them; absent if none. */
  readonly unconfirmed?: readonly EntryName[];
  /** The ordinary entries whose bug a known failure may hide; absent if none. */
  readonly suspended?: readonly EntryName[];
  /** The entries whose property the scenario no longer checks; absent if none. */
  readonly unchecked?: readonly (EntryName & { readonly property: string })[];
  /**
   * The entries that were kept for a design rule which has been deleted; absent if none. `mayBeObligation`: the entry is
   * too old to say whether it was kept for an obligation of the same kind instead.
   */
  readonly ofDeletedRules?: readonly (EntryName & { readonly mayBeObligation?: true })[];
  /** A sentence for each file of entries whose scenario has moved to a file outside the campaign; absent if none. */
  readonly moved?: readonly string[];
  /** The entries that their scenario cannot run. */
  readonly refused: readonly (EntryName & { readonly reason: string })[];
  /** The entries that were left out, and the flag that left them out. */
  readonly skipped?: { readonly entries: number; readonly by: string };
  /** How many entries other shards report; absent if none. */
  readonly inOtherShards?: number;
};

export function refusalOf({ properties }: RunLine): string | undefined {
  return properties.find(({ name }) => name === ENTRY_PROPERTY)?.reason;
}

/** `all`: the lines of the entries, in any order. */
export function corpusReport(
  all: readonly RunLine[],
  skipped: CorpusReport["skipped"],
  entries: readonly PlannedRun[] = [],
): CorpusReport {
  const nameOf = ({ scenario, corpusId = "" }: RunLine): EntryName => ({ scenario, id: shortId(corpusId) });
  const lines = all
    .filter((line) => !isLastFailure(line))
    .sort((x, y) => compareText(x.scenario, y.scenario) || compareText(x.corpusId ?? "", y.corpusId ?? ""));
  const sum = (count: (line: RunLine) => number | boolean | undefined): number =>
    lines.reduce((total, line) => total + Number(count(line) ?? 0), 0);
  const unconfirmed = lines.filter(({ entry }) => entry?.known !== undefined && entry.isCut).map(nameOf);
  const suspended = lines.filter(({ entry }) => entry?.isSuspended).map(nameOf);
  const repairOf = ({ repro, entry }: RunLine): Repair =>
    repro === null || entry?.reason === undefined ? {} : { repro, known: entry.reason };
  const unchecked = lines.flatMap((line) =>
    lostProperty(line, entries).map((property) => ({ ...nameOf(line), property })),
  );
  const ofDeletedRules = lines.flatMap((line) => {
    const rules = deletedRulesIn(line, entries);
    const isCertain = rules.some((rule) => rule.isCertain);
    return rules.length === 0 ? [] : { ...nameOf(line), ...(!isCertain && { mayBeObligation: true as const }) };
  });
  return {
    entries: sum((line) => refusalOf(line) === undefined),
    known: sum(({ entry }) => entry?.known !== undefined),
    nearRuns: sum(({ entry }) => entry?.nearRuns),
    unknownRuns: sum(({ entry }) => entry?.unknownRuns),
    cut: sum(({ entry }) => entry?.isCut),
    failed: lines
      .filter((line) => line.verdict === "failed" && !isKnown(line))
      .map((line) => ({
        ...nameOf(line),
        ...repairOf(line),
        isNear: line.entry?.shows === "neighbour",
        ...(line.entry?.isOtherKind && { isOtherKind: true as const }),
      })),
    gone: lines.flatMap((line) => {
      if (lostProperty(line, entries).length > 0 || deletedRulesIn(line, entries).length > 0) return [];
      const { known, goneKinds: kinds } = line.entry ?? {};
      return known === "gone" || kinds !== undefined
        ? { ...nameOf(line), ...(kinds && { kinds, ...repairOf(line) }) }
        : [];
    }),
    ...(unconfirmed.length > 0 && { unconfirmed }),
    ...(unchecked.length > 0 && { unchecked }),
    ...(ofDeletedRules.length > 0 && { ofDeletedRules }),
    ...(suspended.length > 0 && { suspended }),
    refused: lines.flatMap((line) => {
      const reason = refusalOf(line);
      return reason === undefined ? [] : { ...nameOf(line), reason };
    }),
    ...(skipped === undefined ? {} : { skipped }),
  };
}

function keptOf({ corpusId, scenario }: RunLine, entries: readonly PlannedRun[]): Repro | undefined {
  return entries.find((each) => each.corpusId === corpusId && each.kept?.scenario === scenario)?.kept;
}

function deletedRulesIn(line: RunLine, entries: readonly PlannedRun[]): DeletedRule[] {
  const kept = keptOf(line, entries);
  return kept === undefined ? [] : deletedRulesOf(kept, { kinds: line.kinds ?? [], digest: line.digest });
}

/** A failure is news, whatever else is wrong with the entry. */
function lostProperty(line: RunLine, entries: readonly PlannedRun[]): string[] {
  const kept = keptOf(line, entries);
  if (!kept?.property || line.tested === undefined || (line.verdict === "failed" && !isKnown(line))) return [];
  return wasDeclared(kept) && !Object.hasOwn(line.tested.properties, kept.property) ? [kept.property] : [];
}

/** A repro of 0.5.0 or earlier does not say. There, the kind of a system's assertion has nothing after its name. */
function wasDeclared({ isDeclared, property, kinds = [] }: Repro): boolean {
  return isDeclared ?? (!IMPLICIT.test(`${property}`) && kinds.some((kind) => kind.startsWith(`${property}: `)));
}

export function uncheckedEntries({ unchecked = [] }: CorpusReport): string[] {
  return unchecked.map(
    ({ id, scenario, property }) =>
      `entry ${id} was kept for ${property}, which ${scenario} no longer checks. Restore that check, rename it in the entry too, or remove the entry: ${seedbedCommand()} corpus remove ${id}`,
  );
}

/** A known entry must change with the fix: it would excuse the bug again if that came back. */
export function outdatedKnown({ gone, failed }: CorpusReport): string[] {
  const open = gone.filter(({ id }) => !failed.some((each) => each.id === id));
  return open.map(({ id, scenario, kinds }) =>
    kinds === undefined
      ? `known entry ${id} of ${scenario} no longer reproduces. If its bug is fixed: ${seedbedCommand()} corpus fixed ${id}`
      : `known entry ${id} of ${scenario} has lost a kind, and must be kept again`,
  );
}
