/**
 * A traced run with what a trace leaves out: the nested fields of observations, repeated observations, and marks.
 * Recording only listens, so it changes no digest.
 */
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Sentence } from "../../run/definition/sentences.ts";
import { libraryCalls } from "../../runtime/engine/event-hooks.ts";
import { followLibraries, type LibraryCall, type Waiting } from "../../runtime/guest-bridge/library-calls.ts";
import { AGREE } from "../../sim/agreement.ts";
import type { Control } from "../../sim/control.ts";
import type { Tap } from "../../sim/world-options.ts";
import type { Tape } from "../../sim/tape.ts";
import { contentText } from "../../sim/trace.ts";
import { type TypedRecord, typed } from "../../sim/trace-records.ts";
import { type Fields, fieldsOf } from "./fields.ts";
import { type FileSteps, followFiles } from "./file-changes.ts";
import { type Narrator, narratorOf } from "./sentences.ts";

/** One call of `host.observe` or `host.mark`. */
export type Report = {
  /** The length of the trace when it was made: it follows the record at `at - 1`. */
  readonly at: number;
  readonly event: number;
  readonly timeUs: number;
  readonly host: string;
  readonly kind: string;
  /** Null for a mark. */
  readonly fields: Fields | null;
  /** From the scenario's `sentences`; empty if it has none for this report. */
  readonly sentences: readonly Sentence[];
};

/** Where the code under test observed, sent, logged or asserted. */
export type Site = {
  readonly event: number;
  /** Null for anything but an observation or a mark. */
  readonly report: Report | null;
  /** The name of the observation or mark, the type of the message, or else the record's action. */
  readonly label: string;
  /** As "file:line", the innermost first. Empty for a report that the code under test did not make. */
  readonly callers: readonly string[];
};

/** A step of `openJournal`, with the `fields` `verb`, `folder` and `json`, or a call of `agree`, with `key` and `json`. */
type JournalStep = Report & { readonly fields: Fields };

export type Recording = FileSteps & {
  readonly outcome: RunOutcome;
  readonly reports: readonly Report[];
  readonly sites?: readonly Site[];
  /** For guests. A record of the trace has its index, and a report its `at` minus 0.5. */
  readonly libraryCalls?: ReadonlyMap<number, readonly LibraryCall[]>;
  /** By the index of its `net.send`, the JSON of a datagram, of which a trace has at most the beginning. */
  readonly contents?: ReadonlyMap<number, string>;
  readonly journal?: readonly JournalStep[];
  /** The first call of `host.agree` for each key. */
  readonly agreed?: readonly JournalStep[];
  /** The latencies that its tape has set. */
  readonly latencies?: Tape["latencies"] | undefined;
  /** By host, its goroutines at the end of the run. */
  readonly waiting?: ReadonlyMap<string, readonly Waiting[]> | undefined;
};

/** Executes a variant of the scenario with a trace, in this process. */
export type TracedExecute = (scenario: Scenario) => Promise<RunOutcome>;

/** Bounds the memory. The latest reports are kept, because they are nearest to the failure. */
const REPORTS_MAX = 100_000;
/** A longer datagram loses its middle. */
const CONTENT_MAX = { withSite: 8000, without: 600 } as const;
/** Each site costs a stack trace. A long run has them for its beginning and its end, between which it mostly waits. */
export const SITE_EVENTS_MAX = 20_000;

/** The kinds of observation that a traced run made. */
export function kindsIn({ trace }: RunOutcome): ReadonlySet<string> {
  return new Set(typed(trace).flatMap(({ action, data }) => (action === "host.observe" ? data.observed : [])));
}

/**
 * `kinds`: the observations to listen to. A run that turns out to make others is executed once more.
 * `sitesFrom`: sites are collected from this event on, and then also in the first SITE_EVENTS_MAX events.
 * `storing`: the hosts whose file operations are collected.
 */
export async function record(
  execute: TracedExecute,
  scenario: Scenario,
  kinds: ReadonlySet<string>,
  sitesFrom: number = Number.POSITIVE_INFINITY,
  storing: ReadonlySet<string | null> = new Set(),
): Promise<Recording> {
  const reports: Report[] = [];
  const sites: Site[] = [];
  const calls = new Map<number, readonly LibraryCall[]>();
  const tapped = { contents: new Map<number, string>(), journal: [], agreed: [] };
  let waiting: Recording["waiting"];
  let files: FileSteps = {};
  let latencies: Recording["latencies"];
  const narrator = await narratorOf(scenario);
  const watch: Scenario["watch"] = (control, context, options) => {
    if (Number.isFinite(sitesFrom)) waiting = followLibraries();
    files = followFiles(control, storing);
    latencies = control.world.tape?.latencies;
    listen(control, kinds, narrator, reports, followSites(control, sitesFrom, sites, calls, tapped));
    return scenario.watch?.(control, context, options) ?? {};
  };
  const outcome = await execute({ ...scenario, watch });
  const all = new Set([...kinds, ...kindsIn(outcome)]);
  if (all.size > kinds.size) return record(execute, scenario, all, sitesFrom, storing);
  return { outcome, reports, sites, libraryCalls: calls, ...files, waiting, latencies, ...tapped };
}

function listen(
  { world }: Control,
  kinds: ReadonlySet<string>,
  narrator: Narrator,
  reports: Report[],
  onReport: (report: Report) => void,
): void {
  const add = (host: string, kind: string, value: unknown, fields: Fields | null): void => {
    if (reports.length === REPORTS_MAX) reports.splice(0, REPORTS_MAX / 2);
    const place = { at: world.traceRecords.length, event: world.eventCount, timeUs: world.nowUs };
    reports.push({ ...place, host, kind, fields, sentences: narrator(kind, value, host) });
    onReport(reports.at(-1)!);
  };
  for (const kind of kinds) world.onObservation(kind, (host, _boot, value) => add(host, kind, value, fieldsOf(value)));
  world.listen({
    onPoint: (on, name, incarnation) => {
      if (on === "mark" && incarnation !== null) add(incarnation.hostName, name, null, null);
    },
  });
}

/** Returns the function that notes the site of a report. */
function followSites(
  { world }: Control,
  from: number,
  sites: Site[],
  calls: Map<number, readonly LibraryCall[]>,
  { contents, journal, agreed }: { contents: Map<number, string>; journal: JournalStep[]; agreed: JournalStep[] },
): (report: Report) => void {
  const hasSite = (): boolean => world.eventCount >= from || (from < Infinity && world.eventCount < SITE_EVENTS_MAX);
  const { callSite } = world;
  Object.assign(world, { callSite: () => (hasSite() ? callSite() : undefined) });
  const add = (report: Report | null, label: string, known?: unknown, stack?: readonly LibraryCall[]): void => {
    if (!hasSite()) return;
    const at = world.traceRecords.length - (report === null ? 0 : 0.5);
    const found = stack ?? libraryCalls();
    if (found.length > 0 && !calls.has(at)) calls.set(at, found);
    const code = known ?? world.callSite();
    const callers = typeof code === "string" ? code.split(" < ") : [];
    if (callers.length > 0 || report !== null) sites.push({ event: world.eventCount, report, label, callers });
  };
  const dialers = new Map<string, readonly [code: string | undefined, stack: readonly LibraryCall[]]>();
  const tap: Tap = (what, host, value) => {
    if (!Number.isFinite(from)) return;
    const place = { at: world.traceRecords.length, event: world.eventCount, timeUs: world.nowUs, host };
    if (what === "connect") dialers.set(`${host}:${value}`, [world.callSite(), libraryCalls(true)]);
    else if (what === "journal") {
      journal.push({ ...place, kind: what, fields: value as Fields, sentences: [] });
      add(journal.at(-1)!, what);
    } else {
      contents.set(place.at, contentText(value, hasSite() ? CONTENT_MAX.withSite : CONTENT_MAX.without));
    }
  };
  world.listen({ tap });
  const { agreement } = world.properties;
  const { onFirst } = agreement;
  agreement.onFirst = (json, key = "") => {
    onFirst?.(json, key);
    const place = { at: world.traceRecords.length, event: world.eventCount, timeUs: world.nowUs };
    agreed.push({ ...place, host: world.runningHost ?? "", kind: AGREE, fields: { key, json }, sentences: [] });
    add(agreed.at(-1)!, AGREE);
  };
  const trace = world.trace.bind(world);
  const addSiteOf = ({ action, host, data }: TypedRecord): void => {
    if (action === "net.send") add(null, data.type ?? action, data.code);
    else if (action === "net.write") add(null, action, data.code);
    else if (action === "host.log") add(null, action, data["code"]);
    // A monitor reports a sentence, and its site is that of the observation that it rejects.
    else if (action === "host.print" || (action === "property.violated" && typeof data.details !== "string"))
      add(null, action);
    else if (action === "net.refused" || (action === "net.open" && !data.isAccepted))
      add(null, "connect", ...(dialers.get(`${host}:${data.port}`) ?? []));
  };
  world.trace = (action, host, data) => {
    addSiteOf({ action, host, data } as TypedRecord);
    trace(action, host, data);
  };
  return (report) => add(report, report.fields?.["name"] ?? report.kind);
}
