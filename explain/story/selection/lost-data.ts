/** Builds the steps that show which data a host may have lost in a power loss. */
import { describeLost, type LostChange, likeliestOf } from "../../../sim/disk/lost-changes.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { isRecord, type RecordOf, typed } from "../../../sim/trace-records.ts";
import type { Origin } from "../lines/sources.ts";

/** The label of a file change that no sync followed. */
export const NOT_SYNCED = "not synced";

/** A step that the explanation always shows. `at` is the step's index in the trace. */
export type Finding = { readonly at: number; readonly text: string; readonly mark: string; readonly origin?: Origin };

type PowerLoss = RecordOf<"disk.power-loss">["data"];

export function destroysData({ sectorsLost, sectorsTorn, lengthsLost, namesLost }: PowerLoss): boolean {
  return sectorsLost + sectorsTorn + lengthsLost + namesLost > 0;
}

/** Returns a phrase such as `loses a write to "/log" (no sync of that file)`, for the changes that a power loss undid. */
export function lossText(lost: readonly LostChange[]): string {
  const texts = likeliestOf(lost).map(describeLost);
  const changes = texts.map(({ change, unsynced }) => `${change} (no sync of ${unsynced})`);
  return `loses ${changes.join(", and ") || "data"}`;
}

export function isDatabaseServer(trace: readonly TraceRecord[], host: string | null): boolean {
  return typed(trace).some(
    ({ action, data }) => action === "net.write" && data.to === host && data.requests && data.protocol !== "http",
  );
}

/**
 * True if losing an unsynced change of this file can lose acknowledged data. Postgres restores its tables from its WAL, and
 * Seedbed's SQL engine acknowledges only what it has synced.
 */
export function mayLoseData({ path }: { readonly path: string }): boolean {
  return !/\/(?:pgdata|sqldata)\//.test(path) || path.includes("/pg_wal/");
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
