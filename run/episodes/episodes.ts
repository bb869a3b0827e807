/** What a run of episodes reports, and how a seed selects one (docs/services/episodes.md). */
import type { PlannedOperation, Scenario } from "../scenario.ts";

export const CHECKS = [
  "as-if-serial",
  "no-new-errors",
  "all-or-nothing",
  "safe-to-retry",
  "acknowledged-survives",
  "releases-resources",
  "recovers",
] as const;

/** A bug that an episode has shown twice, the second time in a fresh boot. */
export type Finding = {
  /** The property, such as "as-if-serial". */
  readonly check: string;
  /** Findings with the same check and cause need the same fix. */
  readonly cause: string;
  readonly title: string;
  /** The requests that reach its state, if that is no state of the flow. */
  readonly before?: readonly string[];
  /** A, and B if there are two. */
  readonly requests: readonly { readonly text: string; readonly response: string }[];
  readonly steps: readonly FindingStep[];
  /** The rows that differ: those found, and then those of each reference. */
  readonly rows: readonly { readonly label: string; readonly lines: readonly string[] }[];
  readonly remedy: string;
  /** The entry of the scenario's `accept` that turns it into a note. */
  readonly accept: string;
  /** The two routes of a race, in either order. A campaign reports those with one remedy together. */
  readonly pair?: string;
  /** The other ways in which it has shown. */
  readonly also?: readonly { readonly title: string; readonly accept: string }[];
  /** The episode that shows it. */
  readonly operation: PlannedOperation;
};

/** A message of a program, or without `who` something that Seedbed did. */
export type FindingStep = {
  readonly who?: "A" | "B";
  readonly text: string;
  readonly reply?: string;
  /** The line of the program that sent it. */
  readonly site?: string;
};

/** Something that a test has left out. Only the service that reports it interprets its `kind`. */
export type Gap<Kind extends string = string> = {
  /** A route, a job, a host or a table; empty for the whole application. */
  readonly subject: string;
  readonly kind: Kind;
  /** For the user only. Printed as "subject: reason", where gaps with one reason share a line. */
  readonly reason: string;
};

/** Earlier versions stored no `kind`. */
export type RouteGap = { readonly route: string; readonly reason: string; readonly kind?: string };

export type EpisodeReport = {
  /** The write routes whose episodes ran. */
  readonly routes: readonly string[];
  /** The write routes that did not get their status without faults, other than the scenario's `skipped`. */
  readonly missed?: readonly string[];
  /** The routes that got their status without faults and, if they are writes, changed data. */
  readonly effective?: readonly string[];
  /** The routes of the other steps. Another step may test the same route. */
  readonly ineffective?: readonly RouteGap[];
  /** The routes that do not count as tested, even if they are effective. */
  readonly untested?: readonly RouteGap[];
  /** The data that comparisons left out, each as "place (reason)". */
  readonly leftOut?: readonly string[];
  /** The executions of requests from a restored state, serial references included. */
  readonly episodes: number;
  /** The interleavings, crash points and failures that were checked. */
  readonly schedules: number;
  /** Why those were not all; empty if they were. */
  readonly gaps: readonly string[];
  /** The same gaps as records. Earlier versions stored none. */
  readonly gapRecords?: readonly Gap[];
  /** The routes that changed compared data, whatever their method. */
  readonly writing?: readonly string[];
  /** The routes that take part in a finding. */
  readonly failing?: readonly string[];
  readonly findings: readonly Finding[];
  /** Differences that fail no check. */
  readonly notes: readonly string[];
};

/** The runs that a campaign has before its seeds. They are numbered from 1, and have the settings of the scenario. */
export type EpisodeRuns = {
  readonly count: number;
  readonly scenarioOf: (number: number) => Scenario;
  /** The runs that skip no schedule. */
  readonly exhaustive?: () => EpisodeRuns;
};

const WIDTH_MAX = 140;
const REPLY_MIN = 24;
/** A longer source line gets a line of its own. */
const SITE_MAX = 44;

/** A run of episodes does the work of many others, so it may take this many times `--run-timeout`. */
export const EPISODES_TIME_FACTOR = 10;

export function episodeSeed(number: number, isExhaustive = false): string {
  return `episodes/${isExhaustive ? "exhaustive/" : ""}${number}`;
}

/** Null for the seed of a run with random faults. */
export function episodeNumber(seed: string): number | null {
  return /^episodes\/(?:exhaustive\/)?[1-9]\d*$/.test(seed) ? Number(seed.slice(seed.lastIndexOf("/") + 1)) : null;
}

/** Only a service reserves such seeds. In any other scenario, they draw faults like all others. */
export function runsEpisodes({ service }: Scenario, seed: string): boolean {
  return service?.episodes !== undefined && episodeNumber(seed) !== null;
}

export function gapText({ subject, reason }: Gap): string {
  return subject === "" ? reason : `${subject}: ${reason}`;
}

export function gapRecordsOf({ gaps = [], gapRecords }: Partial<Pick<EpisodeReport, "gaps" | "gapRecords">>): Gap[] {
  return [...(gapRecords ?? gaps.map((reason) => ({ subject: "", kind: "other", reason })))];
}

export function isSameBug(one: Finding, other: Finding): boolean {
  const isSamePair = one.pair !== undefined && one.pair === other.pair && one.remedy === other.remedy;
  return isSamePair || [one, ...(one.also ?? [])].some(({ accept }) => accept === other.accept);
}

export function merged<T extends Finding>(first: T, other: Omit<Finding, "operation">): T {
  const all = [first, other].flatMap(({ title, accept, also = [] }) => [{ title, accept }, ...also]);
  const also = [...new Map(all.map((each) => [each.title + each.accept, each])).values()].slice(1);
  return also.length === 0 ? first : { ...first, also };
}

export function findingLines(finding: Finding): string[] {
  const { check, title, before = [], requests, steps, rows, remedy, also = [] } = finding;
  const entries = new Set([finding, ...also].map(({ accept }) => JSON.stringify(accept)));
  const stepLines = ({ who, text, reply, site = "" }: FindingStep): string[] => {
    if (who === undefined) return [cut(`     (${text})`, WIDTH_MAX)];
    if (site.length <= SITE_MAX) return exchangeLines(`  ${who}: ${site === "" ? "" : `${site}  `}${text}`, reply);
    return [...exchangeLines(`  ${who}: ${text}`, reply), `       at ${site}`];
  };
  return [
    `${check}: ${title}`,
    ...before.map((line, i) => cut(`  ${i === 0 ? "after" : "     "} ${line}`, WIDTH_MAX)),
    ...requests.flatMap(({ text, response }, i) => exchangeLines(`  ${"AB"[i]} = ${text}`, response)),
    ...(steps.length === 0 ? [] : ["", ...steps.flatMap(stepLines)]),
    ...(rows.length === 0 ? [] : [""]),
    ...rows.flatMap(({ label, lines }) => [`  ${label}:`, ...lines.map((line) => cut(`    ${line}`, WIDTH_MAX))]),
    "",
    ...also.map((each) => `  also: ${each.title}`),
    `  remedy: ${remedy}`,
    `  or accept it in the scenario: accept: [${[...entries].join(", ")}]`,
  ];
}

/** One line, and another for an error. */
function exchangeLines(request: string, reply: string | undefined): string[] {
  if (reply === undefined) return [cut(request, WIDTH_MAX)];
  if (reply.startsWith("ERROR")) return [cut(request, WIDTH_MAX), cut(`       -> ${reply}`, WIDTH_MAX)];
  const first = cut(request, WIDTH_MAX - 4 - Math.min(reply.length, REPLY_MIN));
  return [cut(`${first} -> ${reply}`, WIDTH_MAX)];
}

function cut(line: string, max: number): string {
  return line.length > max ? `${line.slice(0, max - 1)}…` : line;
}

/** The scenario that defines the run with this seed. */
export function scenarioFor(scenario: Scenario, seed: string): Scenario {
  const number = episodeNumber(seed);
  if (number === null) return scenario;
  return episodeRunsOf(scenario, seed === episodeSeed(number, true))?.scenarioOf(number) ?? scenario;
}

export function episodeRunsOf({ service }: Scenario, isExhaustive: boolean): EpisodeRuns | undefined {
  return isExhaustive ? service?.episodes?.exhaustive?.() : service?.episodes;
}
