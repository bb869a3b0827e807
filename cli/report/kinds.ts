/**
 * Formats a campaign's kinds of failure as a table, and their comparison with a baseline (docs/campaigns/nightly.md).
 */
import type { FailureReport } from "../../campaign/summary/aggregate.ts";
import type { FailureKindReport } from "../../campaign/failures/kinds.ts";
import type { StoredReport } from "../../campaign/store/stored-campaign.ts";
import { counted, grouped, table } from "./style.ts";
import type { AbsentKind } from "../../campaign/summary/campaign-report.ts";

type Report = Pick<StoredReport, "failureKinds" | "scenarios" | "baseline">;

/** A kind of failure with the report's failed runs of that kind. `failures` is empty for a known failure. */
export type Kind = FailureKindReport & { readonly failures: readonly FailureReport[] };

const KINDS_SHOWN_MAX = 50;
const MARKS_SHOWN_MAX = 20;

/**
 * Returns the kinds of failure in a report. A report of an earlier release has none, so its failures are grouped by
 * signature, or else by property.
 */
export function failureKinds(report: Report): Kind[] {
  const kindsOf = ({ kinds, signature, property }: FailureReport): readonly string[] =>
    kinds ?? [signature ?? property];
  return report.scenarios.flatMap(({ name, failures, runs, corpusRuns }) => {
    const withKind = (kind: string): FailureReport[] => failures.filter((each) => kindsOf(each).includes(kind));
    if (report.failureKinds !== undefined)
      return report.failureKinds
        .filter(({ scenario }) => scenario === name)
        .map((each) => ({ ...each, failures: each.known === undefined ? withKind(each.kind) : [] }));
    return [...new Set(failures.flatMap(kindsOf))].map((kind) => {
      const own = withKind(kind);
      const { property, seed, reason, repro } = own[0]!; // `own` is not empty, because the kind came from one of these failures
      const counts = { count: own.length, corpusCount: 0, share: own.length / (runs + corpusRuns) };
      return { scenario: name, kind, property, ...counts, seed, reason, repro, failures: own };
    });
  });
}

export function shareText(share: number): string {
  const perCent = share * 100;
  return `${perCent < 0.1 ? "<0.1" : perCent.toFixed(perCent < 10 ? 1 : 0)}%`;
}

/**
 * Returns short remarks on a kind of failure: its status against the baseline, whether it is known, whether its share
 * rose, and why it is not tolerated.
 */
export function remarksOf(kind: FailureKindReport): string[] {
  const { known, status, isRegression, knownWithFaults, share, shareAtKeep, shareInBaseline } = kind;
  const rise = (from: number | undefined, where: string): string[] =>
    from === undefined
      ? []
      : [`its share rose from ${from === 0 ? "0%" : shareText(from)} ${where} to ${shareText(share)}`];
  return [
    ...(status === undefined ? [] : [status]),
    ...(known === undefined ? [] : [`known: ${JSON.stringify(known)}`]),
    ...rise(shareAtKeep, "at keep"),
    ...rise(shareInBaseline, "in the baseline"),
    ...(knownWithFaults === undefined ? [] : ["not tolerated: the known failure needs faults, and this one does not"]),
    ...(isRegression ? ["not tolerated: an ordinary entry of the corpus fails with its own kind"] : []),
  ];
}

/**
 * Returns a table with a row for each kind of failure, followed by its remarks and the command that replays its
 * example.
 */
export function kindTable(
  kinds: readonly FailureKindReport[],
  replayOf: (kind: FailureKindReport) => string,
): string[] {
  if (kinds.length === 0) return [];
  const shown = kinds.slice(0, KINDS_SHOWN_MAX);
  const hasSeveral = kinds.some(({ scenario }) => scenario !== kinds[0]!.scenario);
  const [head, ...rows] = table([
    ["", "runs", "share"],
    ...shown.map((each) => ["", grouped(each.count), shareText(each.share)]),
  ]);
  const indent = " ".repeat(head!.length + 2);
  return [
    `${head}  kind of failure`,
    ...shown.flatMap((each, i) => [
      `${rows[i]}  ${hasSeveral ? `${each.scenario}: ` : ""}${each.kind}`,
      ...(remarksOf(each).length === 0 ? [] : [`${indent}${remarksOf(each).join(", ")}`]),
      ...(replayOf(each) === "" ? [] : [`${indent}${replayOf(each)}`]),
    ]),
    ...(kinds.length > shown.length ? [`${indent}and ${kinds.length - shown.length} more, in report.json`] : []),
  ];
}

/**
 * Returns the lines that compare kinds of failure with the baseline, and list the kinds and marks that only the
 * baseline had.
 */
export function baselineLines({ baseline, failureKinds: kinds = [] }: Report): string[] {
  if (baseline === undefined) return [];
  const { folder, isBySignature, otherFlags, absentKinds, lostMarks } = baseline;
  // Count distinct kinds, because a kind has two rows if only some of its runs are tolerated.
  const counts = ["new", "persisting", "gone", "not seen"].map((name) => {
    const rows = [...kinds, ...absentKinds].filter(({ status }) => status === name);
    return `${new Set(rows.map(({ scenario, kind }) => `${scenario} ${kind}`)).size} ${name}`;
  });
  const marks = lostMarks.map(
    ({ scenario, mark, count }) => `mark no longer reached: ${scenario}: ${mark} (${counted(count, "time")} before)`,
  );
  const details = [
    ...(isBySignature
      ? ["an earlier release wrote the baseline, without kinds: a persisting failure may have a new cause"]
      : []),
    ...(otherFlags.length === 0 ? [] : [`no kind counts as gone, because the flags differ: ${otherFlags.join(", ")}`]),
    ...absentKinds.slice(0, KINDS_SHOWN_MAX).map(absentText),
    ...marks.slice(0, MARKS_SHOWN_MAX),
    ...(absentKinds.length > KINDS_SHOWN_MAX || marks.length > MARKS_SHOWN_MAX ? ["more are in report.json"] : []),
  ];
  return [`kinds of failure against ${folder}: ${counts.join(", ")}`, ...details.map((line) => `  ${line}`)];
}

function absentText({ status, scenario, kind, count, runsNeeded }: AbsentKind): string {
  const needed = status === "gone" || runsNeeded === undefined ? "" : `; gone once ${grouped(runsNeeded)} runs hold`;
  return `${status}: ${scenario}: ${kind} (${counted(count, "run")} before${needed})`;
}
