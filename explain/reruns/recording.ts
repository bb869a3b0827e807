/**
 * Executes a run with a trace, and also records what a trace omits: the nested fields of observations, repeated
 * observations, and marks. Recording only listens, so it changes no digest.
 */
import { withoutSecrets } from "../../run/without-secrets.ts";
import { CHILD_POINT, childrenIn } from "../../nemesis/kinds/children.ts";
import { withoutOvertime } from "../../run/overtime/extension.ts";
import type { BlamedCall, RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Sentence } from "../../run/definition/sentences.ts";
import { libraryCalls } from "../../runtime/engine/event-hooks.ts";
import { followLibraries, type LibraryCall, OWN, type Waiting } from "../../runtime/guest-bridge/library-calls.ts";
import { AGREE } from "../../sim/agreement.ts";
import { STATE, STATE_CHANGE } from "../../sim/channel.ts";
import type { Control } from "../../sim/control.ts";
import type { Tap } from "../../sim/world-options.ts";
import { contentText } from "../../sim/trace.ts";
import { type TypedRecord, typed } from "../../sim/trace-records.ts";
import { type Fields, fieldsOf } from "./fields.ts";
import { type FileSteps, followFiles } from "./file-changes.ts";
import { type Narrator, narratorOf } from "./sentences.ts";

/** One call of `host.observe` or `host.mark`. */
export type Report = {
  /** The length of the trace when the report was made. The report follows the record at index `at - 1`. */
  readonly at: number;
  readonly event: number;
  readonly timeUs: number;
  readonly host: string;
  readonly kind: string;
  /** The observed value, flattened into strings. Null for a mark. */
  readonly fields: Fields | null;
  /** The descriptions that the scenario's `sentences` functions gave for this report. Empty if there are none. */
  readonly sentences: readonly Sentence[];
};

/** A call site at which the code under test made an observation, sent a message, logged or asserted. */
export type Site = {
  /** The length of the trace at the time of the call. If the call adds a record, this is that record's index. */
  readonly at: number;
  readonly event: number;
  /** The host whose code was running. Null if the scenario's own code was. */
  readonly host: string | null;
  /** The observation or mark made at this call site. Null for messages, log lines and assertions. */
  readonly report: Report | null;
  /** The name of the observation or mark, the type of the message, or else the record's action. */
  readonly label: string;
  /** The call stack as "file:line", innermost first. Empty for a report that the code under test did not make. */
  readonly callers: readonly string[];
};

/**
 * An operation on a journal from `openJournal` (fields `verb`, `folder` and `json`), or a call of `host.agree` (fields
 * `key` and `json`). The verbs are load, snapshot, append, apply and result.
 */
type JournalStep = Report & { readonly fields: Fields };

export type Recording = FileSteps & {
  readonly outcome: RunOutcome;
  readonly reports: readonly Report[];
  readonly blamed?: BlamedCall | undefined;
  /** The stack trace of the first error that a program did not catch. */
  readonly uncaught?: string | undefined;
  readonly sites?: readonly Site[];
  /** A guest's library call stacks, by position in the trace: a record's index, or a report's `at` minus 0.5. */
  readonly libraryCalls?: ReadonlyMap<number, readonly LibraryCall[]>;
  /** The JSON of each datagram, by the index of its `net.send` record. The trace itself holds at most a prefix. */
  readonly contents?: ReadonlyMap<number, string>;
  readonly journal?: readonly JournalStep[];
  /** The first call of `host.agree` for each key. */
  readonly agreed?: readonly JournalStep[];
  /** The goroutines of each host at the end of the run, by host name. */
  readonly waiting?: ReadonlyMap<string, readonly Waiting[]> | undefined;
};

/** Executes a variant of the scenario with a trace, in this process. */
export type TracedExecute = (scenario: Scenario) => Promise<RunOutcome>;

/** Maximum number of reports held in memory. The latest are kept, because they are nearest to the failure. */
const REPORTS_MAX = 100_000;
/** Maximum recorded length of a datagram's text, with and without a call site. A longer text is cut in the middle. */
const CONTENT_MAX = { withSite: 8000, without: 600 } as const;
/**
 * Call sites are collected for this many events at the start and at the end of a run, because each costs a stack trace.
 * In between, a long run mostly waits.
 */
export const SITE_EVENTS_MAX = 20_000;

/** Number of callers recorded for a call site. A message may pass through several helpers before it is sent. */
const CALLERS_MAX = 8;

/** Returns the kinds of observation that occur in a run's trace. */
export function kindsIn({ trace }: RunOutcome): ReadonlySet<string> {
  return new Set(typed(trace).flatMap(({ action, data }) => (action === "host.observe" ? data.observed : [])));
}

/**
 * Executes the scenario and returns its recording.
 * - `kinds`: the kinds of observation to record. If the run makes other kinds too, it is executed once more.
 * - `sitesFrom`: call sites are collected from this event on, and in the first SITE_EVENTS_MAX events. Infinity
 *   disables both.
 * - `storing`: the hosts whose file operations are recorded.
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
  let errors: Control["world"]["properties"]["uncaught"] = [];
  const narrator = await narratorOf(scenario);
  const watch: Scenario["watch"] = (control, context, options) => {
    if (Number.isFinite(sitesFrom)) waiting = followLibraries();
    files = followFiles(control, storing);
    errors = control.world.properties.uncaught;
    listen(control, kinds, narrator, reports, followSites(control, sitesFrom, sites, calls, tapped));
    return scenario.watch?.(control, context, options) ?? {};
  };
  const outcome = await execute({ ...withoutOvertime(scenario), watch });
  const all = new Set([...kinds, ...kindsIn(outcome)]);
  if (all.size > kinds.size) return record(execute, scenario, all, sitesFrom, storing);
  const { blamed } = outcome;
  const places = { sites, libraryCalls: calls, uncaught: errors[0]?.error };
  const recorded = withoutSecrets({ reports, blamed, ...places, ...files, waiting, ...tapped });
  return { ...recorded, outcome };
}

function listen(
  control: Control,
  kinds: ReadonlySet<string>,
  narrator: Narrator,
  reports: Report[],
  onReport: (report: Report) => void,
): void {
  const { world } = control;
  const add = (host: string, kind: string, value: unknown, fields: Fields | null): void => {
    if (reports.length === REPORTS_MAX) reports.splice(0, REPORTS_MAX / 2);
    const place = { at: world.traceRecords.length, event: world.eventCount, timeUs: world.nowUs };
    reports.push({ ...place, host, kind, fields, sentences: narrator(kind, value, host) });
    onReport(reports.at(-1)!);
  };
  for (const kind of kinds)
    world.onObservation(kind === STATE ? STATE_CHANGE : kind, (host, _boot, value) =>
      add(host, kind, value, fieldsOf(value)),
    );
  const started = new Set<string>();
  // Adds a step in which a process starts a child or writes to it. The trigger point behind this step names only the
  // scenario's host, so look up the actual process and its child.
  const addChildStep = (root: string): void => {
    const child = childrenIn.get(control)?.(root).latest?.name;
    const verb = child === undefined || started.has(child) ? "writes to" : "starts";
    if (child !== undefined) started.add(child);
    add(world.runningHost ?? root, `${verb} ${child ?? "a child"}`, null, null);
  };
  world.listen({
    onPoint: (on, name, incarnation) => {
      if (on !== "mark" || incarnation === null) return;
      if (name === CHILD_POINT) addChildStep(incarnation.hostName);
      else add(incarnation.hostName, name, null, null);
    },
  });
}

/**
 * Returns the library calls on the stack of a network write. That stack may not reach the user's code, as when a driver
 * writes from its own queue. The result then also has the calls of other libraries from the stacks that scheduled the
 * write.
 */
function sendingCalls(): readonly LibraryCall[] {
  const near = libraryCalls();
  const known = new Set(near.map(({ library }) => library));
  return known.has(OWN) ? near : [...near, ...libraryCalls(true).filter(({ library }) => !known.has(library))];
}

/**
 * Returns the result of a journal's `apply` as JSON, or "" if it is not plain data. A result such as a Map is usually
 * the program's whole state, which an arrow function returns by accident.
 */
function resultText(result: unknown): string {
  const isData = Object(result) !== result || Array.isArray(result) || result?.constructor?.name === "Object";
  try {
    return isData ? contentText(result, CONTENT_MAX.without) : "";
  } catch {
    return ""; // The result refers to itself.
  }
}

/** Starts collecting call sites and message contents. Returns a function that records the call site of a report. */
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
    const found = stack ?? (label === "net.write" ? sendingCalls() : libraryCalls());
    if (found.length > 0 && !calls.has(at)) calls.set(at, found);
    const code = known ?? callSite(CALLERS_MAX);
    const callers = typeof code === "string" ? code.split(" < ") : [];
    // A host that crashes in its own event no longer counts as running, but its code is still on the stack.
    const [event, last] = [world.eventCount, sites.at(-1)];
    const host = world.runningHost ?? (last?.event === event ? last.host : null);
    if (callers.length > 0 || report !== null)
      sites.push({ at: world.traceRecords.length, event, host, report, label, callers });
  };
  const dialers = new Map<string, readonly [code: string | undefined, stack: readonly LibraryCall[]]>();
  const tap: Tap = (what, host, value) => {
    if (!Number.isFinite(from)) return;
    const place = { at: world.traceRecords.length, event: world.eventCount, timeUs: world.nowUs, host };
    if (what === "connect") dialers.set(`${host}:${value}`, [world.callSite(), libraryCalls(true)]);
    else if (what === "journal") {
      const step = value as { verb: string; folder: string; json?: string; value?: unknown };
      const { verb, folder, json = resultText(step.value) } = step;
      journal.push({ ...place, kind: what, fields: { verb, folder, json }, sentences: [] });
      if (verb === "append" || verb === "load") add(journal.at(-1)!, what);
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
    if (action === "net.send") add(null, data.type ?? action, data.content === undefined ? data.code : undefined);
    else if (action === "net.write") add(null, action, data.code);
    else if (action === "host.log") add(null, action, data["code"]);
    // Skip violations whose details are a string. They come from a monitor, and their call site is that of the rejected
    // observation.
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
