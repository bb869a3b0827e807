/** The sentences that are wrong, because a monitor rejected them or they say so themselves, and what explains them. */
import type { Evidence } from "../../checkers/verdict.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import type { Report } from "../reruns/recording.ts";
import type { Line } from "./lines.ts";
import type { Naming } from "./naming.ts";
import { MAIN_MAX } from "./objects.ts";

export const FIRST_WRONG = "first wrong step";

/** A first wrong step may have no effect before a second one. */
const FLAWS_MAX = 2;
/** The causes that are shown: of a rejected step, and of the wrong steps together, which no ranked ones accompany. */
const CAUSES_MAX = { rejected: 12, flaws: 18 } as const;
const FILE_CHANGES_MAX = 9;
const LOGS_MAX = 4;

/** The sentence of the record that a monitor rejected. Without one, the monitor's own words are the step. */
export function rejectedLine(
  ofEvent: readonly Line[],
  rejected: Report | null,
  { weightOf }: Naming,
  evidence: Evidence,
): Line | undefined {
  const ofRejected = ofEvent.filter(({ report }) => report === rejected);
  // The only record of an event that has sentences stands for the event. The last of several does not.
  const isOnly = new Set(ofEvent.map(({ report }) => report)).size === 1;
  const lines = isOnly ? ofEvent : ofRejected;
  const named = ({ about }: Line): number => about.slice(0, MAIN_MAX).reduce((sum, name) => sum + weightOf(name), 0);
  const best = lines.filter(({ about }) => about.some(weightOf)).sort((x, y) => named(x) - named(y));
  // A missed deadline is noticed at any record, which then has nothing to do with it.
  const unnamed = evidence.about === undefined ? (ofRejected[0] ?? lines.at(-1)) : undefined;
  return ofRejected.findLast(({ causes }) => causes !== undefined) ?? best.at(-1) ?? unnamed;
}

export function flawsIn(all: readonly Line[]): readonly Line[] {
  return all.filter(({ isWrong }) => isWrong).slice(0, FLAWS_MAX);
}

/** The flaws with their causes, or else the causes of the rejected line. */
export function causesOf(all: readonly Line[], flaws: readonly Line[], rejected: Line | undefined): readonly Line[] {
  const lineOf = new Map(all.map((line) => [line.sentence, line]));
  const of = (line: Line | undefined): readonly Line[] =>
    [...new Set(line?.causes)].flatMap((cause) => lineOf.get(cause) ?? []);
  if (flaws.length === 0) return of(rejected).slice(0, CAUSES_MAX.rejected);
  return flaws.flatMap((line) => [line, ...of(line).slice(0, CAUSES_MAX.flaws / flaws.length)]);
}

/** The objects that end with a slash, of the first wrong sentence or else of the violation. */
export function foldersOf(reports: readonly Report[], evidence: Evidence): readonly string[] {
  const { about = [] } = reports.flatMap(({ sentences }) => sentences).find(({ isWrong }) => isWrong) ?? evidence;
  return about.filter((name) => name.endsWith("/"));
}

/** The last changes in these folders, and those before the host last stopped, which its recovery would push out. */
export function fileChanges(ofHost: readonly Line[], folders: readonly string[]): readonly Line[] {
  const stop = ofHost.findLastIndex(({ label }) => /^host\.(kill|power-loss)$/.test(label));
  return [ofHost.slice(0, stop + 1), ofHost.slice(stop + 1)].flatMap((lines) =>
    lines.filter(({ report, about }) => report === null && folders.includes(about[0]!)).slice(-FILE_CHANGES_MAX),
  );
}

/** What the host of a wrong step logged or printed in its event. */
export function logsOf(
  all: readonly Line[],
  trace: readonly TraceRecord[],
  wrong: readonly (Pick<TraceRecord, "event" | "host"> | undefined)[],
): readonly Line[] {
  return wrong.flatMap((step) =>
    all
      .filter(({ event, host }) => event === step?.event && host === step.host)
      .filter(({ at }) => ["host.log", "host.print"].includes(trace[at]?.action ?? ""))
      .slice(-LOGS_MAX),
  );
}
