/**
 * Converts a trace to the form that the HTML page stores: columns and slices of record data. For a long run it keeps
 * only a part.
 */
import { formatTraceData, type TraceRecord } from "../../../sim/trace.ts";
import { causesOf } from "../../../explain/trace/causes.ts";
import { HostStates } from "./host-states.ts";
import type { PageWindow, RecordColumns } from "./page-data.ts";
import { type SlicedRecord, sliceTexts } from "./texts.ts";

/**
 * Maximum number of trace records in a page. With this limit and `CHARACTERS_MAX`, a page stays under 20 MB and opens
 * in two seconds.
 */
const RECORDS_MAX = 400_000;
const CHARACTERS_MAX = 120_000_000;
/** When a page holds only part of the trace, this share of that part precedes the record of interest. */
const SHARE_BEFORE = 0.75;

export type PageRecords = {
  readonly actions: readonly string[];
  readonly columns: RecordColumns;
  readonly window: PageWindow | null;
  /** The range of trace indexes that the page contains; `to` is exclusive. */
  readonly part: { readonly from: number; readonly to: number };
  /** The records' data, in the slices that `sliceTexts` (texts.ts) produces. */
  readonly texts: readonly string[];
};

/**
 * Converts a trace for the page. `around` is the index of a record that must be included if the whole trace does not
 * fit.
 */
export function recordsOf(
  trace: readonly TraceRecord[],
  hosts: readonly string[],
  around: number,
  recordsMax: number = RECORDS_MAX,
): PageRecords {
  const hostIndex = new Map(hosts.map((name, i) => [name, i]));
  const sliced = (record: TraceRecord): SlicedRecord => ({
    host: record.host === null ? -1 : hostIndex.get(record.host)!,
    action: record.action,
    timeUs: record.timeUs,
    data: formatTraceData(record),
  });
  let [from, to] = partAround(trace.length, around, recordsMax);
  let records = trace.slice(from, to).map(sliced);
  const characters = records.reduce((sum, { data }) => sum + data.length, 0);
  if (characters > CHARACTERS_MAX) {
    const fewer = Math.floor((records.length * CHARACTERS_MAX) / characters);
    [from, to] = partAround(trace.length, around, fewer);
    records = trace.slice(from, to).map(sliced);
  }
  const states = new HostStates();
  for (const record of trace.slice(0, from)) {
    const { host, action, timeUs, data } = sliced(record);
    if (host >= 0) states.add(host, action, timeUs, data);
  }
  const actions = [...new Set(trace.map(({ action }) => action))];
  const isWhole = to - from === trace.length;
  return {
    actions,
    columns: columnsOf(trace, hostIndex, { actions, from, to }),
    window: isWhole
      ? null
      : { first: from, fromUs: trace[from]!.timeUs, toUs: trace[to - 1]!.timeUs, records: trace.length },
    part: { from, to },
    texts: sliceTexts(records, states),
  };
}

function partAround(count: number, around: number, most: number): [number, number] {
  if (count <= most) return [0, count];
  const from = Math.min(Math.max(0, around - Math.floor(most * SHARE_BEFORE)), count - most);
  return [from, from + most];
}

function columnsOf(
  trace: readonly TraceRecord[],
  hostIndex: ReadonlyMap<string, number>,
  { actions, from, to }: { readonly actions: readonly string[]; readonly from: number; readonly to: number },
): RecordColumns {
  const actionIndex = new Map(actions.map((name, i) => [name, i]));
  const causes = causesOf(trace);
  const part = trace.slice(from, to);
  const before = (i: number): { event: number; timeUs: number } => part[i - 1] ?? { event: 0, timeUs: 0 };
  return {
    event: part.map(({ event }, i) => event - before(i).event),
    afterUs: part.map(({ timeUs }, i) => timeUs - before(i).timeUs),
    host: part.map(({ host }) => (host === null ? -1 : hostIndex.get(host)!)),
    action: part.map(({ action }) => actionIndex.get(action)!),
    back: part.map((_, i) => (causes[from + i]! < from ? 0 : from + i - causes[from + i]!)),
    lost: part.flatMap(({ action, data }, i) =>
      action === "net.drop" ? [[i, hostIndex.get(String(data?.["to"])) ?? -1] as const] : [],
    ),
  };
}
