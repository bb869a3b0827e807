/** The steps that show which data a power loss could take from a host. */
import type { TraceRecord } from "../../sim/trace.ts";
import { unsyncedAt, unsyncedBefore } from "../trace/unsynced.ts";

/** The mark of a change to a file that no sync followed. */
export const NOT_SYNCED = "not synced";

const LOSSES = ["sectorsLost", "sectorsTorn", "lengthsLost", "namesLost"];

type Line = { readonly at: number; readonly text: string; readonly mark: string };

/** `at`: a `disk.power-loss`. A database server leaves files unsynced by design, so its changes are only listed. */
export function lostDataLines(trace: readonly TraceRecord[], at: number): Line[] {
  const { host, data: fate } = trace[at]!;
  if (LOSSES.every((name) => fate?.[name] === 0)) return [];
  const changes = unsyncedBefore(trace, at);
  if (changes.length === 0) return [];
  const loss = `${host} loses data that no fsync had covered`;
  const matter = (some: typeof changes): boolean => mayLoseData(some.map((change) => trace[change.at]!));
  if (isDatabaseServer(trace, host))
    return matter(changes) ? [{ at, text: `${loss}${unsyncedAt(trace, at)}`, mark: "" }] : [];
  const lines = changes
    .filter((change) => matter([change]))
    .map(({ at: changeAt, needs, isOfName }) => {
      const { action, data } = trace[changeAt]!;
      const change = `${host} ${action.slice("disk.".length)}s ${data!["path"]}`;
      const missing = isOfName ? `the directory ${needs}` : "that file";
      return { at: changeAt, text: `${change}, and no fsync of ${missing} follows`, mark: NOT_SYNCED };
    });
  return [...lines, { at, text: loss, mark: "" }];
}

export function isDatabaseServer(trace: readonly TraceRecord[], host: string | null): boolean {
  return trace.some(
    ({ action, data }) =>
      action === "net.write" && data!["to"] === host && data!["requests"] && data!["protocol"] !== "http",
  );
}

/** Postgres restores its tables from the log, and Seedbed's SQL engine acknowledges only what it has synced. */
export function mayLoseData(changes: readonly TraceRecord[]): boolean {
  const paths = changes.map(({ data }) => data!["path"]).join();
  return !/\/(?:pgdata|sqldata)\//.test(paths) || paths.includes("/pg_wal/");
}

/**
 * In a run whose data is only in the programs' own files: the strike of the last power loss that destroyed any. It is
 * told even if the reruns were too few to show that the failure needs it.
 */
export function lastLossIn(trace: readonly TraceRecord[]): TraceRecord[] {
  if (trace.some(({ action, data }) => action === "net.write" && (data!["protocol"] ?? "http") !== "http")) return [];
  const loss = trace.findLast(
    ({ action, data }) =>
      action === "disk.power-loss" &&
      Object.entries(data ?? {}).some(([name, count]) => name !== "sectorsKept" && Number(count) > 0),
  );
  return trace.filter(
    ({ action, data, timeUs }) =>
      action === "nemesis.strike" && data!["kind"] === "power-loss" && timeUs === loss?.timeUs,
  );
}
