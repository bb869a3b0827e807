/** The steps that show which data a power loss could take from a host. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { isRecord, type RecordOf, typed } from "../../../sim/trace-records.ts";
import { destroysData, unsyncedAt, unsyncedBefore } from "../../trace/unsynced.ts";
import type { Origin } from "../lines/sources.ts";

/** The mark of a change to a file that no sync followed. */
export const NOT_SYNCED = "not synced";

/** A step that is always shown, at this index in the trace. */
export type Finding = { readonly at: number; readonly text: string; readonly mark: string; readonly origin?: Origin };

/** `at`: a `disk.power-loss`. A database server leaves files unsynced by design, so its changes are only listed. */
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

/** Postgres restores its tables from the log, and Seedbed's SQL engine acknowledges only what it has synced. */
export function mayLoseData(changes: readonly { readonly path: string }[]): boolean {
  const paths = changes.map(({ path }) => path).join();
  return !/\/(?:pgdata|sqldata)\//.test(paths) || paths.includes("/pg_wal/");
}

/**
 * In a run whose data is only in the programs' own files: the strike of the last power loss that destroyed any. It is
 * told even if the reruns were too few to show that the failure needs it.
 */
export function lastLossIn(records: readonly TraceRecord[]): RecordOf<"nemesis.strike">[] {
  const trace = typed(records);
  if (trace.some(({ action, data }) => action === "net.write" && (data.protocol ?? "http") !== "http")) return [];
  const loss = trace.findLast(({ action, data }) => action === "disk.power-loss" && destroysData(data));
  const strikes = trace.filter((record) => isRecord(record, "nemesis.strike"));
  return strikes.filter(({ data, timeUs }) => data.kind === "power-loss" && timeUs === loss?.timeUs);
}
