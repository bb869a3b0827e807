/** Decides, from what the runs have tested, whether an application's campaign may pass (docs/services/account.md). */
import { type Gap, gapRecordsOf, gapText } from "../run/episodes/episodes.ts";
import type { Account, Evidence, KnownRoute, RouteCoverage } from "../run/service.ts";
import { type AcceptableKind, NEXT_STEPS, PORT, UNTESTED } from "./gaps.ts";
import { isJob } from "./jobs/job-steps.ts";

/** The routes and jobs that an application is known to have, and what its scenario requires for a pass. */
export type Known = {
  readonly name: string;
  /**
   * What a pass requires. `evidence`: a tested write or job, and no gap that can hide a race. `routes`: no untested
   * write route. `none`: nothing, and gaps are only printed.
   */
  readonly rule: "evidence" | "routes" | "none";
  /** The application's known routes, including its jobs. */
  readonly routes: readonly KnownRoute[];
  readonly accept: readonly string[];
  readonly acceptGaps: readonly string[];
  /** The gaps that cannot hide a race, and so do not prevent a pass. */
  readonly harmless: readonly Omit<Gap, "reason">[];
  readonly limits: readonly string[];
};

/** One row of the route report. `gap` is null if the route is tested, or if the user's flags leave out its episodes. */
type Row = { readonly known: KnownRoute; readonly coverage: RouteCoverage; readonly gap: Gap | null };

const NAMED_MAX = 5;

export function verdictOf(known: Known, evidence: Evidence): Account {
  const { name, rule, limits } = known;
  const { leftOut = [], notes = [], missed = [], untested = [] } = evidence.episodes ?? {};
  const all = known.routes.map((route) => rowOf(route, known, evidence));
  // Omit a catch-all handler from the report once flows test routes behind it, since those routes are listed instead.
  const handlers = all.filter((row) => row.known.hidesRoutes && row.coverage.status === "tested");
  const rows = all.filter((row) => !handlers.includes(row));
  const incomplete = untested.map(({ route, kind = "other", reason }) => ({ subject: route, kind, reason }));
  // A route's row shows only one gap, and none if the route has a finding. Its other gaps are listed separately.
  const isShown = ({ subject, kind }: Gap): boolean =>
    rows.some((row) => row.gap?.kind === kind && row.known.inEpisodes.includes(subject));
  const gapRecords = [
    ...gapRecordsOf(evidence.episodes ?? {}),
    ...incomplete.filter((gap) => !isShown(gap)),
    ...handlers
      .filter((row) => !row.known.route.includes(" mutation "))
      .map((row) => ({
        subject: row.known.route,
        kind: "limit",
        reason: "it may have more routes than the flows send",
      })),
  ];
  const open = [...rows.flatMap(({ gap }) => gap ?? []), ...gapRecords].filter(
    (gap) => mayHideRace(gap, known) && !isAccepted(gap, known),
  );
  return {
    mustCover: rule !== "none",
    routes: rows.map(({ coverage }) => coverage),
    gaps: gapRecords.map(gapText),
    gapRecords,
    limits,
    leftOut,
    warnings: notes,
    objections: [
      ...(missed.length > 0
        ? [`${missed.join(", ")} of ${name} did not succeed without faults: correct the flows`]
        : []),
      ...(rule === "routes" ? untestedWrites(name, rows) : []),
      ...(rule === "evidence" ? [...nothingTested(name, rows), ...openGaps(name, open)] : []),
    ],
  };
}

function rowOf(known: KnownRoute, rules: Known, evidence: Evidence): Row {
  const { route, inEpisodes } = known;
  const { effective = [], ineffective = [], untested = [], writing = [], failing = [] } = evidence.episodes ?? {};
  const isOwn = (name: string): boolean => inEpisodes.includes(name);
  const isWrite = known.isWrite || (!isJob(known) && writing.some(isOwn));
  const tested: Row = { known, coverage: { route, isWrite, status: "tested" }, gap: null };
  const usual = isJob(known) ? "jobs" : route.startsWith(PORT) ? "ports" : isWrite ? "routes" : "reads";
  const lacking = (reason: string, kind: string = usual): Row => {
    const gap = { subject: route, kind, reason };
    return {
      known,
      coverage: { route, isWrite, status: isAccepted(gap, rules) ? "skipped" : "untested", reason },
      gap,
    };
  };
  if (known.gap !== null) return lacking(known.gap);
  if (inEpisodes.length === 0) {
    if (isWrite) return lacking("only random runs send it, and they do not compare its effect");
    return evidence.hasRandomRuns ? tested : lacking("only random runs send it");
  }
  if (failing.some(isOwn)) return tested;
  const incomplete = untested.find((each) => isOwn(each.route));
  if (incomplete !== undefined) return lacking(incomplete.reason, incomplete.kind ?? "other");
  if (effective.some(isOwn)) return tested;
  if (!evidence.plansAllEpisodes)
    return { ...tested, coverage: { route, isWrite, status: "skipped", reason: "this campaign leaves out episodes" } };
  const absence = evidence.isWalk ? "its flow did not run" : "its episodes did not run";
  return lacking(ineffective.find((each) => isOwn(each.route))?.reason ?? absence);
}

/**
 * True if a gap may hide a race. That is so for every gap, even of an unknown kind, except limits and harmless gaps.
 */
function mayHideRace({ subject, kind }: Gap, { harmless }: Known): boolean {
  return kind !== "limit" && !harmless.some((each) => each.subject === subject && each.kind === kind);
}

function isAccepted({ subject, kind }: Gap, { accept, acceptGaps, routes }: Known): boolean {
  return (
    acceptGaps.includes(kind) ||
    accept.includes(UNTESTED + subject) ||
    routes.some((each) => each.isAccepted && each.inEpisodes.includes(subject))
  );
}

/**
 * Returns an objection to a pass if a write route is untested. Only the HTTP method decides what is a write here,
 * because scenarios with `mustCover` were written with that meaning.
 */
function untestedWrites(name: string, rows: readonly Row[]): string[] {
  const writes = rows.filter(({ known }) => known.isWrite).map(({ coverage }) => coverage);
  const open = writes.filter(({ status }) => status === "untested").map(({ route }) => route);
  if (open.length === 0) return [];
  return [
    `${open.length} of ${writes.length} write routes of ${name} ${open.length === 1 ? "is" : "are"} untested. ` +
      `Supply a flow in which each changes data (docs/services/flows.md), or accept the gap in the scenario: ${acceptOf(open)}`,
  ];
}

function nothingTested(name: string, rows: readonly Row[]): string[] {
  if (rows.some(({ known, coverage, gap }) => gap === null && (coverage.isWrite || isJob(known)))) return [];
  return [
    `no write and no job of ${name} was tested, and that cannot be accepted. Close the gap of one, or supply a flow with a write ` +
      "(docs/services/flows.md). To rely on random runs alone, set needsEvidence: false in the scenario.",
  ];
}

function openGaps(name: string, gaps: readonly Gap[]): string[] {
  return [...new Set(gaps.map(({ kind }) => kind))].map((kind) => {
    const own = gaps.filter((gap) => gap.kind === kind);
    const subjects = [...new Set(own.map(({ subject }) => subject))].filter((subject) => subject !== "");
    const start = `${name} has gaps of the kind "${kind}", which can hide a race`;
    if (!Object.hasOwn(NEXT_STEPS, kind)) return `${start} (${gapText(own[0]!)}). Run the campaign again.`;
    return (
      `${start}. To close them, ${NEXT_STEPS[kind as AcceptableKind]}. To accept them, give the command "try" ` +
      `--accept-gaps ${kind}, or add to the scenario acceptGaps: ["${kind}"], or for only these ${acceptOf(subjects)}`
    );
  });
}

function acceptOf(subjects: readonly string[]): string {
  const entries = subjects.slice(0, NAMED_MAX).map((subject) => JSON.stringify(UNTESTED + subject));
  return `accept: [${entries.join(", ")}${subjects.length > NAMED_MAX ? ", …" : ""}]`;
}
