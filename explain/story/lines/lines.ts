/**
 * Converts everything that hosts did into the lines of an explanation: sentences, observations, logs, messages, stored
 * data and operations.
 */
import { REPLY_OF, WITHOUT_DISK } from "../../../runtime/engine/undecided.ts";
import { STATE } from "../../../sim/channel.ts";
import { isOfClient, isRecord, type Trace, typed } from "../../../sim/trace-records.ts";
import type { Recording, Report } from "../../reruns/recording.ts";
import { reconnectionsIn } from "../../trace/breaks.ts";
import { describeRecord } from "../../trace/describe.ts";
import { brief } from "./brief.ts";
import type { Fact } from "../state/facts.ts";
import { fileLines } from "./file-lines.ts";
import type { Focus } from "../focus/focus.ts";
import { inferSchemas } from "../state/schemas.ts";
import { journalLines } from "./journal-lines.ts";
import { type Line, lineAt, placeOf, shapeOf } from "./line.ts";
import { messageLines } from "./message-lines.ts";
import { restartLines } from "./restart-lines.ts";
import { stateLines } from "./state-lines.ts";
import { isChange, type Step, stepsOf } from "../state/steps.ts";
import { cut, ms, stepText, TEXT_MAX, WHOLE_MAX } from "./words.ts";
import { ACKNOWLEDGED, MID_JOB } from "../../../run/workload-names.ts";

/**
 * Options for building the lines of an explanation. `values` are the values that must stay visible. With `isWhole`,
 * lines are also built for the set-up of connections, and for client operations that the scenario already describes in
 * its own words.
 */
type Named = Pick<Focus, "values"> & Partial<Pick<Focus, "orderedAt" | "compared">> & { readonly isWhole?: boolean };

/**
 * Matches an error, or an operation with an unknown outcome. ECONNABORTED is excluded, because it means that a host
 * aborted its own connection.
 */
const TROUBLE = /\bE(?!CONNABORTED)[A-Z]{5,}\b|[Ee]rror|^client\.info/;
/** Kinds of observation that Seedbed itself emits. They are not steps of the system under test. */
const OWN_KINDS: readonly string[] = [WITHOUT_DISK, MID_JOB, ACKNOWLEDGED];
/** Matches the marks with which a journal reports on its own files. Lost records are reported in a log line instead. */
const JOURNAL_MARK = /\.(journal-replaced|torn-file)$/;
const LOSSES: readonly (readonly [action: string, Line["loses"]])[] = [
  ["disk.power-loss", "data"],
  ["disk.harm", "data"],
  ["host.wipe", "data"],
  ["host.boot", "memory"],
];

/**
 * Returns all lines of the run, in order. With `isNarrated`, the scenario's sentences replace messages, stored data and
 * observations.
 */
export function linesOf(recording: Recording, focus: Named, isNarrated = false): Line[] {
  const { outcome, reports } = recording;
  const worded = new Set(reports.flatMap(({ kind, sentences }) => (sentences.length > 0 ? kind : [])));
  const isPlain = ({ kind }: Report): boolean =>
    !isNarrated && !worded.has(kind) && !OWN_KINDS.includes(kind) && !JOURNAL_MARK.test(kind);
  const { compared } = focus;
  const plain = reports.filter((report) => isPlain(report) && report.kind !== STATE);
  const { steps } = stepsOf({ ...recording, reports: plain }, inferSchemas(plain));
  const hasStates = compared !== undefined || (!isNarrated && !worded.has(STATE));
  const own = [
    ...sentenceLines(recording),
    ...restartLines(outcome.trace),
    ...(hasStates ? stateLines(typed(outcome.trace), compared ?? [], focus.values) : []),
    ...steps.flatMap((step) => stepLine(step, focus.values) ?? []),
    ...(isNarrated ? [] : [...journalLines(recording, focus.values), ...fileLines(recording, focus.values)]),
  ];
  // If a server reports or stores its own state changes, do not also count the requests that it receives as changes.
  const reporting = new Set(own.map(({ changes }) => changes));
  const messages = (isNarrated ? [] : messageLines(recording, focus)).map((line) =>
    reporting.has(line.changes) ? { ...line, changes: undefined } : line,
  );
  const others = clientLines(typed(outcome.trace), focus.values, worded.size > 0 && focus.isWhole !== true);
  return [...own, ...others.filter(({ sort }) => !isNarrated || sort !== "connection"), ...messages].sort(
    (x, y) => x.at - y.at,
  );
}

/** Returns a line for each mark that has no sentence. In a stalled run, they may repeat without any other trace. */
export function markLines(recording: Recording): Line[] {
  const reports = recording.reports.filter(
    ({ kind, fields, sentences }) => fields === null && sentences.length === 0 && !OWN_KINDS.includes(kind),
  );
  const { steps } = stepsOf({ ...recording, reports }, new Map());
  const lines = steps.flatMap(
    (step) => stepLine({ ...step, facts: step.facts.filter(({ report }) => report) }, []) ?? [],
  );
  return lines.map((line) => ({ ...line, changes: undefined }));
}

/** Returns a line for the first `host.agree` call of each key, or only of `key` if given. */
export function agreedLines({ agreed = [] }: Recording, key?: unknown): Line[] {
  return agreed
    .filter(({ fields }) => key === undefined || fields["key"] === key)
    .map((step) => {
      const data = `agree(${JSON.stringify(step.fields["key"])}, ${step.fields["json"]})`;
      const words = (length = TEXT_MAX): string => `${step.host} is the first to call ${brief(data, length, [])}`;
      return { ...placeOf(step), peers: [], sort: "finding", words, data, shape: "agree", origin: { worded: step } };
    });
}

/**
 * Returns a line for each of the scenario's sentences. If a host's sentences carry `values`, only those that change a
 * value count as state changes.
 */
function sentenceLines({ reports }: Recording): Line[] {
  const hosts = new Set(reports.map(({ host }) => host));
  const valued = new Set(
    reports.flatMap(({ host, sentences }) => (sentences.some(({ values }) => values) ? host : [])),
  );
  const held = new Map<string, string>();
  return reports.flatMap((report) =>
    report.sentences.map((sentence): Line => {
      const { host } = report;
      const { text, about, values = {} } = sentence;
      const changed = Object.entries(values).filter(([object, value]) => held.get(`${host} ${object}`) !== value);
      for (const [object, value] of changed) held.set(`${host} ${object}`, value);
      return {
        ...placeOf(report),
        peers: about.filter((name) => name !== host && hosts.has(name)),
        sort: "sentence",
        words: (length = TEXT_MAX) => cut(`${host} ${text}`, 2 * length),
        data: [text, ...about].join("\n"),
        shape: shapeOf(text),
        changes: changed.length > 0 || !valued.has(host) ? host : undefined,
        sentence,
        origin: { worded: report },
      };
    }),
  );
}

/**
 * Returns the line for what a host observed or logged in one event, or for a machine event such as a crash. Null if
 * there is nothing to show.
 */
function stepLine(whole: Step, values: readonly string[]): Line | null {
  // Omit the logged checksums of replies, which exist only to compare runs.
  const isChecksum = ({ record }: Fact): boolean =>
    isRecord(record, "host.log") && record.data.message.startsWith(REPLY_OF);
  const facts = whole.facts.filter((fact) => !isChecksum(fact));
  const { event, timeUs, host } = whole;
  // Omit what a program prints at its first start, which is the same in every run.
  if (facts.length === 0 || (timeUs === 0 && facts.every(({ sort }) => sort === "notice"))) return null;
  const isLog = ({ record }: Fact): boolean => isRecord(record, "host.log", "host.print");
  const observed = facts.filter(({ report }) => report !== undefined);
  const sort = facts.every(isLog) ? "log" : observed.length > 0 ? "observation" : "machine";
  const step = { ...whole, facts, received: sort === "observation" ? whole.received : null };
  const data = facts
    .flatMap(({ head, details }) => [head, ...details.flatMap(({ name, value }) => [name, value])])
    .join(" ");
  return {
    ...{ at: facts[0]!.at!, event, timeUs, host, peers: step.received === null ? [] : [step.received.from] },
    sort,
    words: (length = TEXT_MAX) =>
      brief(length === WHOLE_MAX ? wholeText(step) : stepText(step, values), length, values),
    data,
    shape: observed.length > 0 ? `${[...new Set(facts.map(({ label }) => label))]}` : shapeOf(data),
    changes: isChange({ facts: observed.filter(({ isInput }) => !isInput) }) ? host : undefined,
    loses: LOSSES.find(([action]) => facts.some(({ record }) => record?.action === action))?.[1],
    isTrouble: TROUBLE.test(data),
    origin: { named: observed.flatMap(({ report }) => report ?? []) },
  };
}

/** Formats a step with all fields of its observations, including those that did not change. */
function wholeText({ host, facts }: Step): string {
  const texts = facts.map(({ head, report }) => {
    const fields = Object.entries(report?.fields ?? {}).map(([name, value]) => `${name} ${value}`);
    return report?.fields ? `reports ${report.kind} (${fields.join(", ")})` : head;
  });
  return `${host} ${texts.join("; ")}`;
}

/** Returns the lines of all client operations, even in a scenario that describes its steps in its own sentences. */
export function operationLines(trace: Trace, values: readonly string[]): Line[] {
  return clientLines(trace, values, false).filter(({ sort }) => sort === "operation");
}

/**
 * Returns the lines for client operations and connection events. With `hasSentences`, only operations with an error get
 * a line, because sentences do not report failures.
 */
function clientLines(trace: Trace, values: readonly string[], hasSentences: boolean): Line[] {
  const closed = new Set<string>();
  const reconnections = reconnectionsIn(trace);
  return trace.flatMap((record, at): Line | [] => {
    const { action, host, timeUs } = record;
    const line = (sort: Line["sort"], parts: readonly unknown[], remark = ""): Line => {
      const data = parts.map((part) => (typeof part === "object" ? JSON.stringify(part) : part)).join(" ");
      const words = (length = TEXT_MAX): string =>
        brief(`${host} ${describeRecord(record, Infinity)}${remark}`, length, values);
      return { ...lineAt(trace, at, sort, "", {}), words, data, shape: shapeOf(data), isTrouble: TROUBLE.test(data) };
    };
    if (isOfClient(record)) {
      const { f, key, value, result, error } = record.data;
      return hasSentences && error === undefined ? [] : line("operation", [action, f, key, value, result, error]);
    }
    if (!isRecord(record, "net.open", "net.end", "net.refused", "net.close")) return [];
    const { port, peer, peerPort, error } = record.data;
    if (record.action === "net.open" && record.data.isAccepted) return [];
    // Skip clean closes, and the second record of a reset, which both ends record at the same time.
    if (action === "net.close" && (error === undefined || closed.has(`${timeUs} ${peer}:${peerPort} ${host}:${port}`)))
      return [];
    if (action === "net.close") closed.add(`${timeUs} ${host}:${port} ${peer}:${peerPort}`);
    const endedUs = reconnections.get(at);
    if (endedUs === undefined) return { ...line("connection", [action, peer, error]), peers: [peer] };
    const again = line("connection", [action, "again", peer], ` again (its connection had ended at ${ms(endedUs)})`);
    return { ...again, peers: [peer], loses: "connection" };
  });
}
