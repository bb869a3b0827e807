/** Builds the steps that show which data a host may have lost in a power loss. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { isRecord, type RecordOf, typed } from "../../../sim/trace-records.ts";
import { destroysData, unsyncedAt, unsyncedBefore } from "../../trace/unsynced.ts";
import type { Origin } from "../lines/sources.ts";

/** The label of a file change that no sync followed. */
export const NOT_SYNCED = "not synced";

/** A step that the explanation always shows. `at` is the step's index in the trace. */
export type Finding = { readonly at: number; readonly text: string; readonly mark: string; readonly origin?: Origin };

/**
 * Returns the steps for the `disk.power-loss` record at index `at`. A database server leaves files unsynced by design,
 * so its changes are only summarized in one step.
 */
export function lostDataLines(trace: readonly TraceRecord[], at: number): Finding[] {
  const { action, host, data } = typed(trace)[at]!;
  if (action !== "disk.power-loss" || !destroysData(data)) return [];
  const changes = unsyncedBefore(trace, at);
  if (changes.length === 0) return [];
  const loss = `${host} loses data that no fsync had covered`;
  if (isDatabaseServer(trace, host))
    return mayLoseData(changes) ? [{ at, text: `${loss}${unsyncedAt(trace, at)}`, mark: "" }] : [];
  const lines = changes
    .filter((change) => mayLoseData([change]))
    .map(({ at: changeAt, verb, path, needs, isOfName }) => {
      const missing = isOfName ? `the directory ${needs}` : "that file";
      return { at: changeAt, text: `${host} ${verb}s ${path}, and no fsync of ${missing} follows`, mark: NOT_SYNCED };
    });
  return [...lines, { at, text: loss, mark: "" }];
}

export function isDatabaseServer(trace: readonly TraceRecord[], host: string | null): boolean {
  return typed(trace).some(
    ({ action, data }) => action === "net.write" && data.to === host && data.requests && data.protocol !== "http",
  );
}

/**
 * True if losing these unsynced changes can lose acknowledged data. Postgres restores its tables from its WAL, and
 * Seedbed's SQL engine acknowledges only what it has synced.
 */
export function mayLoseData(changes: readonly { readonly path: string }[]): boolean {
  const paths = changes.map(({ path }) => path).join();
  return !/\/(?:pgdata|sqldata)\//.test(paths) || paths.includes("/pg_wal/");
}

/**
 * Returns the injection record of the last power loss that destroyed data, unless the run uses a database or similar
 * server. That fault is shown even if the reruns were too few to prove that the failure needs it.
 */
export function lastLossIn(records: readonly TraceRecord[]): RecordOf<"nemesis.strike">[] {
  const trace = typed(records);
  if (trace.some(({ action, data }) => action === "net.write" && (data.protocol ?? "http") !== "http")) return [];
  const loss = trace.findLast(({ action, data }) => action === "disk.power-loss" && destroysData(data));
  const strikes = trace.filter((record) => isRecord(record, "nemesis.strike"));
  return strikes.filter(({ data, timeUs }) => data.kind === "power-loss" && timeUs === loss?.timeUs);
}
