/** Summarizes the results of the corpus entries for a campaign's report. */
import { toolVersion } from "../../runtime/sources/version.ts";
import { compareText } from "../../checkers/values.ts";
import { seedbedCommand } from "../../runtime/packages/package-manager.ts";
import { shortId } from "./file.ts";
import { type DeletedRule, deletedRulesOf } from "../failures/deleted-rules.ts";
import { isKnown } from "../failures/kinds.ts";
import type { Repro } from "../failures/repro.ts";
import { isLastFailure } from "../runs/run-name.ts";
import type { PlannedRun } from "../runs/run-plan.ts";
import type { RunLine } from "../store/run-line.ts";

/** The property reported for a corpus entry that its scenario cannot run. Such an entry causes exit code 64. */
export const ENTRY_PROPERTY = "corpus-entry";

/** Matches the built-in properties that release 0.5.0 checked even if a scenario did not declare them. */
const IMPLICIT = /^((scenario|system|no-uncaught)-error|(no-crash|endless)-loop|bounded|final-reads|specification)$/;

/** Identifies a corpus entry by its scenario and its short id, as `corpus list` does. */
export type EntryName = { readonly scenario: string; readonly id: string };

/**
 * The arguments for a `keep --known` command that would record a corpus entry's current failure: the repro and the
 * reason.
 */
export type Repair = { readonly repro?: string; readonly known?: string };

export type CorpusReport = {
  /** The number of corpus entries that ran. `known` is how many of them are known failures. */
  readonly entries: number;
  readonly known: number;
  /**
   * How many of the entries found their bug in the last `corpus verify`, if that ran with this version of Seedbed.
   * Absent in reports of 0.11.0 or earlier.
   */
  readonly verified?: number;
  /**
   * The corpus entries whose runs no longer reach a fault kind, message type or mark that their original failure
   * reached. `lost` lists the missing names. Absent if there is no such entry.
   */
  readonly drifted?: readonly (EntryName & { readonly lost: readonly string[] })[];
  /** The corpus entries with stored faults that name `messages` which no longer occur. Absent if there are none. */
  readonly stale?: readonly (EntryName & { readonly messages: readonly string[] })[];
  /** The number of variations of corpus entries that ran. `unknownRuns` is how many of them had no verdict. */
  readonly nearRuns: number;
  readonly unknownRuns: number;
  /** The number of corpus entries whose variations were cut short by the time limit. */
  readonly cut: number;
  /**
   * The corpus entries that fail the campaign. `isNear` is true if a variation failed and the recorded runs did not.
   */
  readonly failed: readonly (EntryName & Repair & { readonly isNear: boolean; readonly isOtherKind?: true })[];
  /**
   * The known failures that no longer reproduce, and so are no longer tolerated. If `kinds` is present, only those
   * kinds of failure no longer reproduce. `recordedBy` is the Seedbed version that recorded the entry, if it differs
   * from the running version.
   */
  readonly gone: readonly (EntryName & Repair & { readonly kinds?: readonly string[]; readonly recordedBy?: string })[];
  /** The known failures whose variations were cut short before they reproduced. Absent if there are none. */
  readonly unconfirmed?: readonly EntryName[];
  /** The ordinary corpus entries in which a tolerated known failure may hide a regression. Absent if there are none. */
  readonly suspended?: readonly EntryName[];
  /** The corpus entries that were kept for a property that the scenario no longer checks. Absent if there are none. */
  readonly unchecked?: readonly (EntryName & { readonly property: string })[];
  /**
   * The corpus entries that were kept for a design rule that has been deleted. Absent if there are none.
   * `mayBeObligation` means that the entry is too old to show whether it was instead kept for a correctness property
   * with the same kind of failure.
   */
  readonly ofDeletedRules?: readonly (EntryName & { readonly mayBeObligation?: true })[];
  /** A message for each corpus file whose scenario has moved to a source file outside the campaign. Absent if none. */
  readonly moved?: readonly string[];
  /** The corpus entries that their scenario cannot run, each with the reason. */
  readonly refused: readonly (EntryName & { readonly reason: string })[];
  /** The number of corpus entries that were skipped, and the flag that caused it. */
  readonly skipped?: { readonly entries: number; readonly by: string };
  /** The number of corpus entries whose results other shards report. Absent if zero. */
  readonly inOtherShards?: number;
};

export function refusalOf({ properties }: RunLine): string | undefined {
  return properties.find(({ name }) => name === ENTRY_PROPERTY)?.reason;
}

/** Builds the corpus section of a campaign's report. `all` has the result lines of the corpus entries, in any order. */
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
  const drifted = lines.flatMap((line) => (line.entry?.lost ? { ...nameOf(line), lost: line.entry.lost } : []));
  const stale = lines.flatMap((line) => {
    const messages = line.entry?.stale?.map((name) => name.replace("message ", ""));
    return messages === undefined ? [] : { ...nameOf(line), messages };
  });
  const isVerified = (line: RunLine): boolean => keptOf(line, entries)?.kept?.verifiedWith === toolVersion();
  return {
    entries: sum((line) => refusalOf(line) === undefined),
    known: sum(({ entry }) => entry?.known !== undefined),
    ...(entries.length > 0 && { verified: sum((line) => refusalOf(line) === undefined && isVerified(line)) }),
    ...(drifted.length > 0 && { drifted }),
    ...(stale.length > 0 && { stale }),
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
      if (known !== "gone" && kinds === undefined) return [];
      const recordedBy = keptOf(line, entries)?.tool ?? toolVersion();
      return {
        ...nameOf(line),
        ...(kinds && { kinds, ...repairOf(line) }),
        ...(recordedBy !== toolVersion() && { recordedBy }),
      };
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

/**
 * Returns the property for which a corpus entry was kept, if the scenario no longer checks it. Returns an empty list if
 * the entry has a new failure, because reporting that takes priority.
 */
function lostProperty(line: RunLine, entries: readonly PlannedRun[]): string[] {
  const kept = keptOf(line, entries);
  if (!kept?.property || line.tested === undefined || (line.verdict === "failed" && !isKnown(line))) return [];
  return wasDeclared(kept) && !Object.hasOwn(line.tested.properties, kept.property) ? [kept.property] : [];
}

/**
 * Returns true if the scenario declared the repro's failed property. Repros of 0.5.0 or earlier do not record this. In
 * them, only a declared property has kinds of the form "property: anomaly", and a system's assertion does not.
 */
function wasDeclared({ isDeclared, property, kinds = [] }: Repro): boolean {
  return isDeclared ?? (!IMPLICIT.test(`${property}`) && kinds.some((kind) => kind.startsWith(`${property}: `)));
}

export function uncheckedEntries({ unchecked = [] }: CorpusReport): string[] {
  return unchecked.map(
    ({ id, scenario, property }) =>
      `entry ${id} was kept for ${property}, which ${scenario} no longer checks. Restore that check, rename it in the entry too, or remove the entry: ${seedbedCommand()} corpus remove ${id}`,
  );
}

/**
 * Returns messages about the known failures that no longer fully reproduce. Their corpus entries must be updated along
 * with the fix, or the bugs would be tolerated again if they came back. The verdict line repeats the last message, so
 * that message names every entry that does not reproduce at all.
 */
export function outdatedKnown({ gone, failed }: CorpusReport): string[] {
  const open = gone.filter(({ id }) => !failed.some((each) => each.id === id));
  const named = (entries: typeof open, one: string, several: string): string => {
    const names = entries.map(({ id, scenario }) => `${id} of ${scenario}`).join(", ");
    return entries.length === 1 ? `known entry ${names} ${one}` : `known entries ${names} ${several}`;
  };
  const changed = open.filter(({ kinds }) => kinds !== undefined);
  const fixed = open.filter(({ kinds }) => kinds === undefined);
  const command = `${seedbedCommand()} corpus fixed ${fixed.map(({ id }) => id).join(" ")}`;
  const ofChanged = `${named(changed, "has", "have")} lost a kind, and must be kept again`;
  const ofFixed = named(fixed, "no longer reproduces. If its bug is", "no longer reproduce. If their bugs are");
  return [...(changed.length > 0 ? [ofChanged] : []), ...(fixed.length > 0 ? [`${ofFixed} fixed: ${command}`] : [])];
}
