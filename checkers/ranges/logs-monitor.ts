/** Checks the log collection: each entry must stay in its log's tail or archive until a client trims it. */
import { ordinalOf, ROW_OVERHEAD_BYTES } from "../../systems/ranges/collections/data.ts";
import {
  ARCHIVE,
  entryKey,
  type LogCommand,
  type LogResponse,
  type LogRow,
  stemOf,
  TAIL,
  tailOf,
} from "../../systems/ranges/collections/log-rows.ts";
import type { Monitor } from "../monitor.ts";
import { type Applied, type AppliedRecords, onceApplied } from "./applied-rows.ts";
import { Findings } from "./records.ts";

type Record = Applied<LogRow, LogResponse, LogCommand>;

export class LogsMonitor extends Findings implements Monitor<AppliedRecords<Record>> {
  readonly name = "logs-entries";
  readonly listens: Monitor<AppliedRecords<Record>>["listens"] = onceApplied((record: Record) => this.#apply(record));
  readonly #logs: Map<string, { first: number; readonly values: string[] }> = new Map();
  readonly #stored: Set<string> = new Set();

  #apply({ command: { key, change }, changes }: Record): void {
    const stem = stemOf(key);
    const log = this.#logs.get(stem) ?? { first: 0, values: [] };
    this.#logs.set(stem, log);
    if (change.kind === "append") log.values.push(change.value);
    if (change.kind === "trim") log.first = Math.max(log.first, Math.min(change.before, log.values.length));
    for (const [changed, row] of changes) {
      if (row?.kind === "tail") continue;
      const offset = ordinalOf(changed);
      const what = `entry ${offset} of the log ${stem.slice(1)}`;
      if (row !== null) {
        this.#stored.add(changed);
        this.require(row.value === log.values[offset], () => `${what} was stored with another value.`);
      } else {
        this.#stored.delete(changed);
        const isKept = offset < log.first || this.#stored.has(entryKey(stem, ARCHIVE, offset));
        this.require(isKept, () => `${what} was deleted, but is neither trimmed nor in the archive.`);
      }
    }
  }
}

/**
 * Checks the stored rows of all logs after archiving and cleanup should have finished. Returns a description of the
 * first problem, or null.
 */
export function logRowsProblem(rows: ReadonlyMap<string, LogRow>, tailBytes: number): string | null {
  for (const [key, row] of rows) {
    const stem = stemOf(key);
    const { first, recent, next, swept, bytes } = tailOf(rows.get(stem + TAIL));
    const log = `the log ${stem.slice(1)}`;
    if (row.kind === "entry") {
      if (ordinalOf(key) < (key.startsWith(stem + TAIL) ? recent : first)) return `${log} has a leftover entry`;
      continue;
    }
    let actual = 0;
    for (let offset = first; offset < next; offset++) {
      const entry = rows.get(entryKey(stem, offset < recent ? ARCHIVE : TAIL, offset));
      if (entry?.kind !== "entry") return `${log} lacks an entry`;
      if (offset >= recent) actual += entry.value.length + ROW_OVERHEAD_BYTES;
    }
    if (bytes !== actual || bytes >= tailBytes) return `${log} has a tail that is full, or has another size`;
    if (swept !== first) return `${log} has not been swept`;
  }
  return null;
}
