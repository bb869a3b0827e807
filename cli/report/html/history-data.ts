/** Builds the page of a recorded history. It is the page of a run, whose trace has one record for each entry. */
import type { LongestOrder } from "../../../checkers/checker.ts";
import type { NemesisEntry } from "../../../checkers/formats/processes.ts";
import type { RecordedHistory } from "../../../checkers/formats/read-history.ts";
import type { HistoryEvent } from "../../../checkers/history.ts";
import { sentencesOf, type Verdict, violatingOperation } from "../../../checkers/verdict.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import type { CheckedHistory } from "../check.ts";
import { callsOf, entriesOf, lanesOf } from "./history-calls.ts";
import { cycleSteps, orderSteps } from "./history-steps.ts";
import { operationText } from "./operations-data.ts";
import { ENTRY_US, NEMESIS_ACTION, type PageFault, type PageOperation, type RunPage } from "./page-data.ts";
import { recordsOf } from "./records-data.ts";
import type { PageOptions, RunPageDocument } from "./run-data.ts";

export type HistorySource = {
  readonly checked: CheckedHistory;
  readonly history: RecordedHistory;
  readonly verdict: Verdict;
  readonly order: LongestOrder | undefined;
};

export type HistoryPageOptions = Pick<PageOptions, "replay" | "around">;

type Entry = HistoryEvent | NemesisEntry;

export function historyPage(source: HistorySource, { replay, around }: HistoryPageOptions): RunPageDocument {
  const { checked, history, verdict, order } = source;
  const own = entriesOf(history);
  const entries: Entry[] = [...(history.nemesis ?? []), ...own].sort((x, y) => x.index - y.index);
  const recordOf = new Map(entries.map((entry, i) => [entry, i]));
  const { hasTimes, times } = timesOf(entries);
  const timeOf = (entry: Entry): number => times[recordOf.get(entry)!]!;
  const endUs = times.at(-1) ?? 0;
  const calls = callsOf(own);
  const lanes = lanesOf(calls);
  const laneOf = new Map(lanes.flatMap((processes, lane) => processes.map((process) => [process, lane])));
  const hosts = lanes.map((processes) => `p${processes[0]}${processes.length > 1 ? `, p${processes[1]} …` : ""}`);
  const callAt = new Map<number | undefined, number>();
  for (const [i, { invocation, completion = invocation }] of calls.entries())
    callAt.set(invocation.index, i).set(completion.index, i);
  const trace = entries.map((entry, i): TraceRecord => {
    const place = { event: entry.index, timeUs: times[i]!, cause: 0 };
    if (!("process" in entry))
      return { ...place, host: null, action: NEMESIS_ACTION, data: { text: `${entry.f} ${entry.value}` } };
    const { index: _index, timeUs: _timeUs, ...data } = entry;
    return { ...place, host: hosts[laneOf.get(entry.process)!]!, action: `client.${entry.type}`, data };
  });

  // Each operation of the order takes effect as early as it can.
  const points = new Map<number, number>();
  let pointUs = 0;
  for (const call of order?.operations.map((each) => callAt.get(each.call)!) ?? []) {
    pointUs = Math.max(pointUs, timeOf(calls[call]!.invocation));
    points.set(call, pointUs);
  }
  const operations = calls.map(({ invocation, completion }, i): PageOperation => {
    const returnUs = completion === undefined ? null : timeOf(completion);
    return {
      process: invocation.process,
      host: laneOf.get(invocation.process)!,
      text: operationText(invocation, completion),
      outcome: completion?.type === "ok" || completion?.type === "fail" ? completion.type : "info",
      callUs: timeOf(invocation),
      returnUs,
      untilUs: returnUs ?? endUs,
      pointUs: points.get(i) ?? null,
    };
  });

  const evidence = verdict.kind === "invalid" ? verdict.evidence : undefined;
  const {
    heading = "",
    isCycle = false,
    steps = [],
  } = (order ? orderSteps(order) : evidence && cycleSteps(evidence)) ?? {};
  // The proof may have several anomalies. Blame a transaction of the cycle that the page shows.
  const shown = new Set(steps.map(({ entry }) => callAt.get(entry)));
  const proof = evidence?.proof.filter(({ call }) => !isCycle || shown.has(callAt.get(call))) ?? [];
  const violation = callAt.get(evidence && violatingOperation({ ...evidence, proof })?.call);
  const endOf = (call: number): number => recordOf.get(calls[call]!.completion ?? calls[call]!.invocation)!;
  const lines = steps.map(({ entry, note }) => {
    const call = callAt.get(entry)!;
    const record = endOf(call);
    const { event, timeUs } = trace[record]!;
    const { process, text } = operations[call]!;
    const step = { event, timeUs, record, mark: call === violation ? "violation" : "" };
    return { text: `process ${process} ${text}; ${note}`, step };
  });
  const property = {
    name: evidence?.property ?? checked.model,
    verdict: verdict.kind,
    reason: evidence === undefined ? checked.reason : sentencesOf(evidence).join("\n"),
    isIdle: false,
    isInvariant: false,
    differences: evidence?.differences ?? [],
    proof: proof.flatMap(({ call }) => callAt.get(call) ?? []),
    violation,
  };
  const focus = violation ?? property.proof.at(-1);
  const wanted =
    around === undefined
      ? focus === undefined
        ? 0
        : endOf(focus)
      : trace.findLastIndex(({ event }) => event <= around);
  const { actions, columns, window, part, texts } = recordsOf(trace, hosts, wanted);
  const faults = faultsIn(history.nemesis ?? []).map(({ first, last, details }): PageFault => {
    const at = recordOf.get(first)!;
    const record = at >= part.from && at < part.to ? at - part.from : null;
    return { kind: first.f, record, startUs: timeOf(first), endUs: timeOf(last), hosts: [], effects: null, details };
  });
  const page: RunPage = {
    page: "run",
    scenario: checked.file,
    seed: "",
    verdict: ({ valid: "held", invalid: "failed", unknown: "unknown" } as const)[verdict.kind],
    digest: null,
    virtualUs: endUs,
    events: entries.length,
    history: { model: checked.model, hasTimes, heading, isCycle },
    replay,
    settings: { format: checked.format },
    properties: [property],
    explanation: { lines, curve: [] },
    comparison: null,
    service: null,
    hosts,
    actions,
    records: columns,
    window,
    operations,
    faults,
    messageFaults: null,
    roles: [],
    away: [],
  };
  return { page, texts };
}

/**
 * Returns the position of each entry on the time axis, which starts at the first. Checkers order entries by their index,
 * so the positions increase even where the file's times do not. Times that are too coarse for that are not used.
 */
function timesOf(entries: readonly Entry[]): { readonly hasTimes: boolean; readonly times: readonly number[] } {
  const firstUs = entries.find(({ timeUs }) => timeUs >= 0)?.timeUs ?? 0;
  const hasTimes =
    entries.every((entry) => entry.timeUs >= 0 || !("process" in entry)) &&
    new Set(entries.map(({ timeUs }) => timeUs)).size > entries.length / 2;
  let last = -1;
  const times = entries.map(({ index, timeUs }) => {
    last = Math.max(last + 1, hasTimes ? timeUs - firstUs : index * ENTRY_US);
    return last;
  });
  return { hasTimes, times };
}

type Fault = { readonly first: NemesisEntry; last: NemesisEntry; details: string };

const DETAILS_LENGTH_MAX = 200;

/**
 * Returns the faults of Jepsen's nemesis. Each of its operations has two entries, and both are usually `info`. A fault
 * lasts until the operation that ends it by Jepsen's conventions. Without such an operation, only its own is drawn.
 */
function faultsIn(entries: readonly NemesisEntry[]): Fault[] {
  const faults: Fault[] = [];
  const byEnd = new Map<string, Fault[]>();
  for (let i = 0; i < entries.length; i++) {
    const first = entries[i]!;
    const last = entries[i + 1]?.f === first.f ? entries[++i]! : first;
    const ended = byEnd.get(first.f);
    byEnd.delete(first.f);
    for (const fault of ended ?? []) fault.last = last;
    if (ended !== undefined) continue;
    const fault = { first, last, details: (last.value || first.value).slice(0, DETAILS_LENGTH_MAX) };
    faults.push(fault);
    const end = first.f.replace(/^(start|kill|pause)/, (verb) => ({ start: "stop", kill: "start" })[verb] ?? "resume");
    if (end !== first.f) byEnd.set(end, [...(byEnd.get(end) ?? []), fault]);
  }
  return faults;
}
