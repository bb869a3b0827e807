/**
 * Formats the output of `seedbed show` and `seedbed diff`: the selected trace records, or the causes of the violation
 * or of the responses that prove it.
 */
import type { RunOutcome } from "../../run/result.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { isSame } from "./comparison.ts";
import { failedIn, wrongRecord } from "../../explain/story/focus/violation.ts";
import { hasName } from "../../explain/story/lines/line.ts";
import { focusOf } from "../../explain/story/focus/focus.ts";
import { counted } from "./style.ts";
import { causesOf, chainOf } from "../../explain/trace/causes.ts";
import { formatRecord } from "../../explain/trace/describe.ts";

export type ShowFilter = {
  /** The number of an event. Its causes, and the records just before and after it, are shown. */
  readonly around?: number;
  readonly hosts: readonly string[];
  /** The message types to show. Empty means all records. */
  readonly types: readonly string[];
  /**
   * The kinds of record to show: a component (client, net, disk, host, nemesis) or a single action, such as log or
   * observe. Empty means all.
   */
  readonly only: readonly string[];
};

const AROUND = 8;
const ABOUT_MAX = 24;

/** Returns the lines that `seedbed show` prints, or null if no record matches the filter. */
export function showLines(outcome: RunOutcome, filter: ShowFilter): readonly string[] | null {
  const { trace } = outcome;
  const causes = causesOf(trace);
  const isFiltered = filter.hosts.length + filter.types.length + filter.only.length > 0;
  const chosen = (i: number): boolean => fits(trace[i]!, filter);
  if (filter.around !== undefined) {
    const at = trace.findIndex(({ event }) => event >= filter.around!);
    const near = indexes(trace).filter(chosen);
    if (at < 0 || near.length === 0) return null;
    const next = near.findIndex((i) => i >= at);
    const place = next < 0 ? near.length : next;
    const isRecorded = trace[at]!.event === filter.around;
    return [
      ...(isRecorded ? [`causes of #${filter.around}`] : [`event ${filter.around} has no trace record`]),
      ...(isRecorded ? chainOf(trace, causes, at).map((i) => formatRecord(trace[i]!)) : []),
      "records before and after",
      ...near.slice(Math.max(0, place - AROUND), place + AROUND + 1).map((i) => formatRecord(trace[i]!)),
    ];
  }
  if (isFiltered) {
    const lines = indexes(trace)
      .filter(chosen)
      .map((i) => formatRecord(trace[i]!));
    return lines.length === 0 ? null : lines;
  }
  const answers = proofCompletionsOf(outcome);
  const violation = answers.length > 0 || outcome.result.verdict !== "failed" ? null : wrongRecord(outcome, null);
  if (answers.length === 0 && violation === null && outcome.result.verdict === "failed") return linesAbout(outcome);
  return [...answers, ...(violation === null ? [] : [violation])].flatMap((i) => [
    `causes of #${trace[i]!.event}`,
    ...chainOf(trace, causes, i).map((each) => formatRecord(trace[each]!)),
  ]);
}

/**
 * Handles a violation without a trace record of its own: returns the last earlier records that mention its values or,
 * if it names none, that belong to its hosts.
 */
function linesAbout(outcome: RunOutcome): readonly string[] {
  const { name, evidence } = failedIn(outcome);
  const { values, hosts, until } = focusOf(evidence, outcome.trace, null);
  const isAbout = (record: TraceRecord): boolean =>
    values.length > 0
      ? values.some((value) => hasName(formatRecord(record), value))
      : hosts.size === 0 || hosts.has(record.host!);
  const records = outcome.trace
    .slice(0, until)
    .filter((record) => !/^net\.(segment|data|drain)$/.test(record.action) && isAbout(record));
  const subject = [...(values.length > 0 ? values : hosts)].join(", ");
  return [
    `${name} fails: ${evidence.lines[0]}`,
    `the last records${subject === "" ? "" : ` about ${subject}`} (\`explain\` selects the steps that led to it)`,
    ...records.slice(-ABOUT_MAX).map(formatRecord),
  ];
}

/** Returns the trace indexes of the completions of the operations that prove the failure, in order. */
export function proofCompletionsOf({ trace, verdicts }: RunOutcome): number[] {
  const proof = verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? verdict.evidence.proof : []));
  return indexes(trace).filter((i) => {
    const { action, timeUs, data } = trace[i]!;
    return (
      action.startsWith("client.") &&
      action !== "client.invoke" &&
      proof.some((operation) => operation.returnUs === timeUs && operation.process === data!["process"])
    );
  });
}

function fits(record: TraceRecord, { hosts, types, only }: ShowFilter): boolean {
  const [component, verb] = record.action.split(".");
  return (
    (hosts.length === 0 || hosts.includes(record.host ?? "nemesis")) &&
    (types.length === 0 || types.includes(String(record.data?.["type"]))) &&
    (only.length === 0 || only.some((name) => name === component || name === verb || name === record.action))
  );
}

function indexes(trace: readonly TraceRecord[]): number[] {
  return trace.map((_, i) => i);
}

/**
 * Formats the first record at which two traces differ, with the preceding records and the next records of each trace.
 * Returns null if the traces are equal.
 */
export function diffLines(first: readonly TraceRecord[], second: readonly TraceRecord[]): readonly string[] | null {
  const isSameAt = (i: number): boolean => {
    const left = first[i];
    const right = second[i];
    return left === undefined || right === undefined ? left === right : isSame(left, right);
  };
  const length = Math.max(first.length, second.length);
  const at = Array.from({ length }, (_, i) => i).find((i) => !isSameAt(i));
  if (at === undefined) return null;
  const lines = (trace: readonly TraceRecord[], sign: string): string[] =>
    at >= trace.length
      ? [`${sign} (end of trace)`]
      : trace.slice(at, at + AROUND).map((each) => `${sign} ${formatRecord(each)}`);
  return [
    `identical for the first ${counted(at, "record")}`,
    ...first.slice(Math.max(0, at - 3), at).map((record) => `  ${formatRecord(record)}`),
    ...lines(first, "1"),
    ...lines(second, "2"),
  ];
}
