/**
 * Computes the costs of a run, such as messages, syncs and latency (docs/campaigns/costs.md). Each is a count or a
 * virtual time, so the run's input determines it.
 */
import { crc32 } from "node:zlib";
import type { HistoryEvent } from "../../checkers/history.ts";
import { Histogram } from "../../runtime/histogram/histogram.ts";
import type { Machine } from "../../sim/machine.ts";
import type { Counts, FaultWindow, ResolvedInput } from "../result.ts";
import type { Run } from "../run.ts";
import type { KindName } from "./kinds.ts";

/**
 * Maximum number of subjects, such as message types, per kind of cost. Names that contain a number could otherwise grow
 * without bound. Further subjects count only towards the total.
 */
export const SUBJECTS_MAX = 64;
const SUBJECT_LENGTH_MAX = 80;
/**
 * Matches generated host names, such as n1 and c2. Such hosts differ only by chance, so their disk costs are not listed
 * separately.
 */
const NUMBERED_HOST = /^[nc]\d+$/;

type Parts = readonly (readonly [subject: string, value: number])[];

export function costsOf(run: Run, history: readonly HistoryEvent[], windows: readonly FaultWindow[]): Counts {
  const { traffic, control, recoveryUs } = run;
  const costs: { [name: string]: number } = {};
  const add = (kind: KindName, parts: Parts): void => {
    for (const [subject, value] of parts.filter(([, each]) => each > 0).slice(0, SUBJECTS_MAX))
      costs[subject === "" ? kind : `${kind} ${String(subject).slice(0, SUBJECT_LENGTH_MAX)}`] = Math.round(value);
  };
  const disks = control.hosts.filter(({ isChild }) => !isChild).map((host) => diskCostsOf(host, control.hosts));
  for (const kind of ["messages", "bytes", "connections"] as const) add(kind, withTotal([...traffic[kind]]));
  // Requests have no overall total, because the requests of the test's clients would dilute those sent to a database.
  add("requests", [...traffic.requests]);
  for (const kind of ["syncs", "reads", "written", "stored"] as const) {
    const named = withTotal(disks.map((disk) => [disk.name, disk[kind]])).filter(([host]) => !NUMBERED_HOST.test(host));
    add(kind, named);
  }
  for (const isDisturbed of [false, true]) {
    const latencies = [...latenciesOf(run, windows, isDisturbed)];
    // A latency of zero is stored as one microsecond, because zero means that there was no call.
    const medians: Parts = latencies.map(([name, each]) => [name, Math.max(1, each.quantile(0.5)!)]);
    const means: Parts = latencies.map(([name, each]) => [name, Math.max(1, each.mean!)]);
    add(isDisturbed ? "faultMedianUs" : "medianUs", medians);
    add(isDisturbed ? "faultMeanUs" : "meanUs", means);
  }
  add("stallUs", [["", longestStallUs(history)]]);
  add("recoveryUs", [["", Math.max(0, ...recoveryUs.values())], ...recoveryUs]);
  return costs;
}

/**
 * Hashes the settings, fault plan and workload of a run. The costs of two runs of one seed are comparable if their
 * hashes are equal.
 */
export function inputHashOf({ settings, plan, workload }: ResolvedInput): number {
  return crc32(JSON.stringify([settings, plan, workload])) >>> 0;
}

/**
 * Returns the disk costs of a host, including those of its child processes and threads. The bytes on a shared disk
 * count only for the first host of its machine.
 */
function diskCostsOf(
  host: Machine,
  all: readonly Machine[],
): Machine["disk"]["usage"] & { name: string; stored: number } {
  const { name, disk, firstOfMachine } = host;
  const usages = all.filter(({ root }) => root === host).map((each) => each.disk.usage);
  const total = (kind: keyof typeof disk.usage): number => usages.reduce((sum, usage) => sum + usage[kind], 0);
  const files = firstOfMachine === host && disk.hasWritten ? disk.fileSizes() : [];
  const stored = files.reduce((sum, { bytes }) => sum + bytes, 0);
  return { name, syncs: total("syncs"), reads: total("reads"), written: total("written"), stored };
}

function withTotal(parts: Parts): Parts {
  return [["", parts.reduce((sum, [, value]) => sum + value, 0)], ...parts];
}

/**
 * Returns a latency histogram for each function, from the workload's successful calls that overlapped a fault
 * (`isDisturbed`) or that did not. No histogram is empty.
 */
function latenciesOf({ workload }: Run, windows: readonly FaultWindow[], isDisturbed: boolean): Map<string, Histogram> {
  const latencies = new Map<string, Histogram>();
  for (const { isOk, isOfWorkload, called, operation, startUs, endUs } of workload.callRecords) {
    const meetsFault = windows.some((fault) => fault.startUs <= endUs && startUs < fault.endUs);
    if (!isOk || !isOfWorkload || meetsFault !== isDisturbed) continue;
    const name = called ?? operation.f;
    if (!latencies.has(name)) latencies.set(name, new Histogram());
    latencies.get(name)?.record(endUs - startUs);
  }
  return latencies;
}

/** Returns the longest period in which clients were attempting operations and none succeeded. */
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
