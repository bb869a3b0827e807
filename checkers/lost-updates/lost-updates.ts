/**
 * Finds lost updates: a client reads a column, another transaction commits a change to it, and the client then commits
 * a value that it computed from the outdated one. derivation.ts decides whether a value was computed from a read.
 */
import type { Moment } from "../monitor.ts";
import type { Verdict } from "../verdict.ts";
import { type Rule, ruleOf, type Sample } from "./derivation.ts";
import type { Access, AccessRecords } from "./record.ts";

export const NO_LOST_UPDATE = "no-lost-update";
/** The kind of observation under which a SQL server reports its clients' reads, updates and commits. */
export const ACCESS: keyof AccessRecords = "sql.access";

/** Identifies a SQL statement by its client's host and port, and by a time at which it ran. */
export type Place = { readonly host: string; readonly port: number; readonly timeUs: number };

/**
 * A write, and the reads from which its value may have been computed. There can be several, because other requests may
 * have read the same value through a connection pool.
 */
export type Update = { readonly write: Place; readonly reads: readonly Place[] };

/** The `details` in the evidence of a lost update: the update that was lost, and the one that overwrote it. */
export type LostUpdate = { readonly lost: Update; readonly overwriting: Update };

type Read = Place & { readonly transaction: string; readonly value: string | null };

type Write = Place & {
  readonly transaction: string;
  readonly sql: string;
  /** The table and column, such as "accounts.balance". */
  readonly column: string;
  readonly row: string;
  readonly before: string | null;
  readonly after: string | null;
  /** The reads from which the new value may have been computed. */
  readonly reads: readonly Read[];
  readonly previous: Write | undefined;
};

/** A lost update: `write` was computed from `read`, overwrote `lost`, and committed at `timeUs`. */
type Found = { readonly read: Read; readonly write: Write; readonly lost: Write; readonly timeUs: number };

/** The recent reads and the latest write of one column of one row. */
type Cell = { readonly reads: Read[]; last?: Write };

/**
 * Maximum age, in microseconds, at which a read outside the writing transaction still counts as a source of the write.
 */
const READ_US_MAX = 1_000_000;
const READS_MAX = 200;
const VALUE_MAX = 60;
const LITERAL = /'(?:[^']|'')*'|-?\b\d+(?:\.\d+)?/g;

export class LostUpdates {
  readonly #cells: Map<string, Cell> = new Map();
  /** The writes whose value the client supplied after reading the column, grouped by statement and column. */
  readonly #statements: Map<string, Write[]> = new Map();
  /** When each transaction committed. */
  readonly #committed: Map<string, number> = new Map();

  add(access: Access, { host: server, incarnation, timeUs }: Moment): void {
    const transaction = `${server} ${incarnation} ${access.transaction}`;
    if (access.type === "commit") return void this.#committed.set(transaction, timeUs);
    const { client, table, row } = access;
    const [host, port] = client.split(":") as [string, string];
    const common = { host, port: Number(port), timeUs, transaction };
    for (const [name, value] of Object.entries(access.type === "read" ? access.cells : access.after)) {
      const column = `${table}.${name}`;
      const cell = entry(this.#cells, `${server} ${column} ${row}`, { reads: [] });
      if (access.type === "read") {
        if (cell.reads.push({ ...common, value }) > READS_MAX) cell.reads.shift();
        continue;
      }
      const { sql, before, supplied } = access;
      const reads = supplied.includes(name) ? readsBefore(common, cell) : [];
      cell.last = { ...common, sql, column, row, before: before[name]!, after: value, reads, previous: cell.last };
      if (value === null || reads.length === 0) continue;
      // Group writes by whether their own transaction did the read, so that those that found no row do not prevent a
      // rule for the others.
      const isOwnRead = reads[0]!.transaction === transaction;
      entry(this.#statements, `${column} ${isOwnRead} ${sql.replace(LITERAL, "")}`, []).push(cell.last);
    }
  }

  /**
   * Returns a verdict that reports the earliest lost update, if any. `requestedAt` returns the words of the requests
   * that were in progress at a time.
   */
  verdict(requestedAt: (timeUs: number) => ReadonlySet<string>): Verdict {
    const statements = [...this.#statements.values()];
    const operations = statements.reduce((sum, writes) => sum + writes.length, 0);
    let first: Found | undefined;
    for (const writes of statements) {
      const samples = writes.map(({ reads, after, timeUs }) => ({
        bases: reads.map(({ value }) => value!),
        written: after!,
        requested: requestedAt(timeUs),
      }));
      const rule = ruleOf(samples);
      if (rule === null) continue;
      // A statement that sometimes changes nothing may be idempotent, and then two equal writes lose nothing.
      const alwaysChanges = samples.every((sample) => sample.bases.some((base) => isChange(rule, base, sample)));
      for (const [i, write] of writes.entries()) {
        const read = outdatedRead(write, samples[i]!, rule, alwaysChanges);
        const lost = read === undefined ? undefined : this.#overwrittenBy(write);
        if (lost === undefined) continue;
        const timeUs = this.#committed.get(write.transaction)!;
        if (first === undefined || timeUs < first.timeUs) first = { read: read!, write, lost, timeUs };
      }
    }
    return first === undefined ? { kind: "valid", checker: NO_LOST_UPDATE, operations } : violation(first, operations);
  }

  /**
   * Returns the committed change of another transaction that this write overwrote. Undefined if there is none, or if
   * this write never committed.
   */
  #overwrittenBy({ transaction, previous, before }: Write): Write | undefined {
    let lost = previous;
    while (lost !== undefined && lost.transaction !== transaction) {
      if (this.#committed.has(lost.transaction) && lost.before !== lost.after)
        return this.#committed.has(transaction) && lost.after === before ? lost : undefined;
      lost = lost.previous;
    }
    return undefined;
  }
}

/**
 * Returns the reads that a write may be based on: its transaction's last read of the cell, or else the recent reads of
 * the same host, which may use a connection pool.
 */
function readsBefore(write: Place & Pick<Write, "transaction">, { reads }: Cell): Read[] {
  const own = reads.findLast(({ transaction }) => transaction === write.transaction);
  const isRecent = ({ host, timeUs }: Read): boolean => host === write.host && write.timeUs - timeUs <= READ_US_MAX;
  return (own === undefined ? reads.filter(isRecent) : [own]).filter(({ value }) => value !== null);
}

/**
 * Returns the stale read from which a write was computed. Undefined if the overwritten value had been read, or would
 * explain the written value too.
 */
function outdatedRead({ before, reads }: Write, sample: Sample, rule: Rule, alwaysChanges: boolean): Read | undefined {
  if (before === null || sample.bases.includes(before)) return undefined;
  const isRepeated = before === sample.written && rule.name === "adds" && alwaysChanges;
  if (rule.explains(before, sample) && !isRepeated) return undefined;
  return reads.findLast(({ value }) =>
    rule.name === "copies" ? value === sample.written : isChange(rule, value!, sample),
  );
}

function isChange(rule: Rule, base: string, sample: Sample): boolean {
  return base !== sample.written && rule.explains(base, sample);
}

function violation({ read, write, lost, timeUs }: Found, operations: number): Verdict {
  const sentence = `a committed change of ${write.column} was overwritten with a value computed from an older read`;
  const lines = [
    `${sentence}: in the row with ${write.row}, B read ${shown(read.value)}, A changed ${shown(lost.before)} to ${shown(lost.after)}, and B wrote ${shown(write.after)}.`,
    `A: ${oneLine(lost.sql)}`,
    `B: ${oneLine(write.sql)}`,
  ];
  const details: LostUpdate = { lost: updateOf(lost, lost.before), overwriting: updateOf(write, read.value) };
  const evidence = { property: NO_LOST_UPDATE, sentence, lines, proof: [], timeUs, details };
  return { kind: "invalid", checker: NO_LOST_UPDATE, operations, evidence };
}

function updateOf(write: Write, valueRead: string | null): Update {
  return { write: placeOf(write), reads: write.reads.filter(({ value }) => value === valueRead).map(placeOf) };
}

function placeOf({ host, port, timeUs }: Place): Place {
  return { host, port, timeUs };
}

function shown(value: string | null): string {
  return value === null ? "NULL" : value.length > VALUE_MAX ? `…${value.slice(1 - VALUE_MAX)}` : value;
}

function oneLine(sql: string): string {
  return sql.replace(/\s+/g, " ").trim();
}

function entry<T>(map: Map<string, T>, key: string, initial: T): T {
  if (!map.has(key)) map.set(key, initial);
  return map.get(key)!;
}
