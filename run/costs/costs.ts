/** What a run has cost (docs/campaigns/costs.md). All of it is counted or in virtual time, so the input determines it. */
import { crc32 } from "node:zlib";
import type { HistoryEvent } from "../../checkers/history.ts";
import { Histogram } from "../../runtime/histogram/histogram.ts";
import type { Counts, FaultWindow, ResolvedInput } from "../result.ts";
import type { Run } from "../run.ts";
import type { KindName } from "./kinds.ts";

/** Of each kind. Names that contain a number would otherwise never end. Further ones count only in the total. */
const SUBJECTS_MAX = 64;
const SUBJECT_LENGTH_MAX = 80;
/** The hosts that Seedbed has named differ only by chance, so they have no costs of their own. */
const NUMBERED_HOST = /^[nc]\d+$/;

type Parts = readonly (readonly [subject: string, value: number])[];

export function costsOf(run: Run, history: readonly HistoryEvent[], windows: readonly FaultWindow[]): Counts {
  const { traffic, control, recoveryUs } = run;
  const costs: { [name: string]: number } = {};
  const add = (kind: KindName, parts: Parts): void => {
    for (const [subject, value] of parts.filter(([, each]) => each > 0).slice(0, SUBJECTS_MAX))
      costs[subject === "" ? kind : `${kind} ${String(subject).slice(0, SUBJECT_LENGTH_MAX)}`] = Math.round(value);
  };
  const sent = [...traffic.sent];
  const disks = control.hosts.map(({ name, disk }) => {
    const stored = disk.hasWritten ? disk.fileSizes().reduce((sum, { bytes }) => sum + bytes, 0) : 0;
    return { name, ...disk.usage, stored };
  });
  for (const kind of ["messages", "bytes"] as const) add(kind, withTotal(sent.map(([type, sum]) => [type, sum[kind]])));
  add("requests", [...byProtocol(traffic.requests), ...traffic.requests]);
  add("connections", withTotal([...traffic.connections]));
  for (const kind of ["syncs", "reads", "written", "stored"] as const) {
    const parts = withTotal(disks.map((disk) => [disk.name, disk[kind]]));
    add(
      kind,
      parts.filter(([host]) => !NUMBERED_HOST.test(host)),
    );
  }
  const { calm, disturbed } = latenciesOf(run, windows);
  add("medianUs", statistic(calm, median));
  add("meanUs", statistic(calm, mean));
  add("faultMedianUs", statistic(disturbed, median));
  add("faultMeanUs", statistic(disturbed, mean));
  add("stallUs", [["", longestStallUs(history)]]);
  add("recoveryUs", [["", Math.max(0, ...recoveryUs.values())], ...recoveryUs]);
  return costs;
}

/** Two runs of one seed are comparable if this is the same: the test has then asked the same of the system. */
export function inputHashOf({ settings, plan, workload }: ResolvedInput): number {
  return crc32(JSON.stringify([settings, plan, workload])) >>> 0;
}

function withTotal(parts: Parts): Parts {
  return [["", parts.reduce((sum, [, value]) => sum + value, 0)], ...parts];
}

/** Requests have no overall total, because those of the test's clients would dilute those to a database. */
function byProtocol(requests: ReadonlyMap<string, number>): Parts {
  const sums = new Map<string, number>();
  for (const [name, count] of requests) {
    const protocol = name.split(" ", 1)[0]!; // a split has a first part
    sums.set(protocol, (sums.get(protocol) ?? 0) + count);
  }
  return [...sums];
}

type Latencies = Map<string, Histogram>;

/** Of the workload's successful calls, by their name. */
function latenciesOf({ workload }: Run, windows: readonly FaultWindow[]): { calm: Latencies; disturbed: Latencies } {
  const found = { calm: new Map() as Latencies, disturbed: new Map() as Latencies };
  for (const { isOk, isOfWorkload, called, operation, startUs, endUs } of workload.fates) {
    if (!isOk || !isOfWorkload) continue;
    const isDisturbed = windows.some((fault) => fault.startUs <= endUs && startUs < fault.endUs);
    const latencies = isDisturbed ? found.disturbed : found.calm;
    const name = called ?? operation.f;
    if (!latencies.has(name) && latencies.size < SUBJECTS_MAX) latencies.set(name, new Histogram());
    latencies.get(name)?.record(endUs - startUs);
  }
  return found;
}

const median = (histogram: Histogram): number | null => histogram.quantile(0.5);
const mean = (histogram: Histogram): number | null => histogram.mean;

/** A call that takes no time counts as one microsecond, since zero stands for no call. */
function statistic(latencies: Latencies, of: typeof mean): Parts {
  return [...latencies].map(([name, histogram]) => [name, Math.max(1, of(histogram) ?? 0)]);
}

/** The longest time in which clients tried, and no operation succeeded. */
function longestStallUs(history: readonly HistoryEvent[]): number {
  let longestUs = 0;
  let sinceUs: number | null = null;
  let open = 0;
  for (const { type, timeUs } of history) {
    open += type === "invoke" ? 1 : -1;
    sinceUs ??= timeUs;
    longestUs = Math.max(longestUs, timeUs - sinceUs);
    if (type === "ok") sinceUs = open > 0 ? timeUs : null;
  }
  return longestUs;
}
