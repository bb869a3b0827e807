/**
 * Types, seeds and report formatting for episodes. An episode executes one or two requests of a service from a restored
 * state, under a chosen schedule (docs/services/episodes.md).
 */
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

/**
 * A bug that an episode, a controlled execution of one or two requests, has shown twice, the second time in a fresh
 * boot.
 */
export type Finding = {
  /** The violated property, such as "as-if-serial". */
  readonly check: string;
  /** Identifies the bug's cause. Findings with the same `check` and `cause` need the same fix. */
  readonly cause: string;
  readonly title: string;
  /**
   * The earlier requests that lead to the state in which the bug occurs, if the service's flow does not reach that
   * state itself.
   */
  readonly before?: readonly string[];
  /** The requests of the episode with their responses: request A, and request B if there are two. */
  readonly requests: readonly { readonly text: string; readonly response: string }[];
  readonly steps: readonly FindingStep[];
  /** The data rows that differ: first as the episode left them, then as each reference execution left them. */
  readonly rows: readonly { readonly label: string; readonly lines: readonly string[] }[];
  readonly remedy: string;
  /** The entry to add to the scenario's `accept` list to turn this finding into a note. */
  readonly accept: string;
  /**
   * For a race, a key made of its two routes, independent of their order. A campaign merges findings with the same pair
   * and remedy.
   */
  readonly pair?: string;
  /** Other symptoms of the same bug, which were merged into this finding. */
  readonly also?: readonly { readonly title: string; readonly accept: string }[];
  /** The operation that executes the episode which shows the bug. */
  readonly operation: PlannedOperation;
};

/**
 * One step in a finding's schedule: a message that a program sent for request `who`. Without `who`, it is something
 * that Seedbed did.
 */
export type FindingStep = {
  readonly who?: "A" | "B";
  readonly text: string;
  readonly reply?: string;
  /** The source location that sent the message. */
  readonly site?: string;
};

/** Something that a test has left untested. Only the service that reports the gap interprets its `kind`. */
export type Gap<Kind extends string = string> = {
  /** The untested route, job, host or table. Empty if the gap concerns the whole application. */
  readonly subject: string;
  readonly kind: Kind;
  /**
   * An explanation for the user, which no code interprets. It is printed as "subject: reason", and gaps with the same
   * reason share a line.
   */
  readonly reason: string;
};

/** A route that was not fully tested, with the reason. `kind` is absent in reports that earlier versions stored. */
export type RouteGap = { readonly route: string; readonly reason: string; readonly kind?: string };

export type EpisodeReport = {
  /** The write routes for which episodes were executed. */
  readonly routes: readonly string[];
  /**
   * The write routes that did not return their expected HTTP status without faults, except those in the scenario's
   * `skipped`.
   */
  readonly missed?: readonly string[];
  /** The routes that returned their expected HTTP status without faults and, if they are writes, changed data. */
  readonly effective?: readonly string[];
  /**
   * The routes of the flow steps that missed their expected status or changed no data. Another step may still test the
   * same route.
   */
  readonly ineffective?: readonly RouteGap[];
  /** The routes that do not count as tested, even if they are listed in `effective`. */
  readonly untested?: readonly RouteGap[];
  /** The data that was excluded when the results of episodes were compared, each as "place (reason)". */
  readonly leftOut?: readonly string[];
  /** The number of executions of requests from a restored state, including the serial executions used as references. */
  readonly episodes: number;
  /** The number of interleavings, crash points and injected failures that were checked. */
  readonly schedules: number;
  /** The reasons why not all schedules were checked; empty if all were. */
  readonly gaps: readonly string[];
  /** The entries of `gaps` in structured form. Absent in reports that earlier versions stored. */
  readonly gapRecords?: readonly Gap[];
  /** The routes that changed any data that episodes compare, whatever their HTTP method. */
  readonly writing?: readonly string[];
  /** The routes whose requests are involved in a reported bug. */
  readonly failing?: readonly string[];
  readonly findings: readonly Finding[];
  /** Descriptions of differences in data or responses that fail no check. */
  readonly notes: readonly string[];
};

/**
 * The runs of episodes that a campaign executes before its random seeds. They are numbered from 1, and have the
 * settings of the scenario.
 */
export type EpisodeRuns = {
  readonly count: number;
  readonly scenarioOf: (number: number) => Scenario;
  /** Returns the variant of these runs that checks every schedule instead of a selection. */
  readonly exhaustive?: () => EpisodeRuns;
};

const WIDTH_MAX = 140;
const REPLY_MIN = 24;
/** Maximum length of a source location that is printed inline. A longer location gets its own line. */
const SITE_MAX = 44;

/** A run of episodes does the work of many others, so it may take this many times `--run-timeout`. */
export const EPISODES_TIME_FACTOR = 10;

export function episodeSeed(number: number, isExhaustive = false): string {
  return `episodes/${isExhaustive ? "exhaustive/" : ""}${number}`;
}

/** Returns the number in a seed such as "episodes/3", or null for an ordinary seed. */
export function episodeNumber(seed: string): number | null {
  return /^episodes\/(?:exhaustive\/)?[1-9]\d*$/.test(seed) ? Number(seed.slice(seed.lastIndexOf("/") + 1)) : null;
}

/**
 * True if this seed selects a run of episodes. Only a service scenario reserves seeds such as "episodes/3"; in other
 * scenarios they are ordinary seeds.
 */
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

/** Formats a request and its reply on one line. An error reply gets a second line. */
function exchangeLines(request: string, reply: string | undefined): string[] {
  if (reply === undefined) return [cut(request, WIDTH_MAX)];
  if (reply.startsWith("ERROR")) return [cut(request, WIDTH_MAX), cut(`       -> ${reply}`, WIDTH_MAX)];
  const first = cut(request, WIDTH_MAX - 4 - Math.min(reply.length, REPLY_MIN));
  return [cut(`${first} -> ${reply}`, WIDTH_MAX)];
}

function cut(line: string, max: number): string {
  return line.length > max ? `${line.slice(0, max - 1)}…` : line;
}

/**
 * Returns the scenario to execute for this seed: a service's episode scenario for a seed such as "episodes/3", and
 * otherwise `scenario` itself.
 */
export function scenarioFor(scenario: Scenario, seed: string): Scenario {
  const number = episodeNumber(seed);
  if (number === null) return scenario;
  return episodeRunsOf(scenario, seed === episodeSeed(number, true))?.scenarioOf(number) ?? scenario;
}

export function episodeRunsOf({ service }: Scenario, isExhaustive: boolean): EpisodeRuns | undefined {
  return isExhaustive ? service?.episodes?.exhaustive?.() : service?.episodes;
}
