/** An audit reads all tables in one snapshot, checks the workload's invariants, and compares indexes with their tables. */
import type { Outcome } from "../../run/scenario.ts";
import type { Row } from "./driver.ts";
import type { Session } from "./session.ts";
import type { Transaction } from "./transaction.ts";

export type Table = {
  readonly name: string;
  readonly columns: string;
  /**
   * Definitions of the indexes that schema changes create and drop. Each is the text that follows the table's name in
   * CREATE INDEX.
   */
  readonly indexes: readonly string[];
  /**
   * WHERE conditions that an index can serve. An audit compares their results with a full scan. Together they cover
   * every entry of every index.
   */
  readonly lookups: readonly string[];
};

export type Contents = { readonly [table: string]: readonly Row[] };

export type Schema = {
  readonly tables: readonly Table[];
  /** Statements to run right after the tables are created, in the same transaction. */
  readonly setUp: readonly string[];
  /**
   * The statement that tests liveness after healing: a write that changes no value, but needs the locks that the
   * workload's transactions take.
   */
  readonly probe: string;
  /** Checks the workload's invariants on the rows of all tables. Returns one message for each violation. */
  readonly problems: (contents: Contents) => readonly string[];
  /**
   * Returns the entry numbers that operations have written to the tables. The check `ledger` compares them with the
   * history.
   */
  readonly entries: (contents: Contents) => readonly number[];
};

/**
 * Name prefix of the columns that schema changes add. The column `added_N` has the default N and no statement sets it,
 * so it must be N in every row.
 */
export const ADDED = "added_";

export function numbersOf(rows: readonly Row[], column: string): number[] {
  return rows.flatMap((row) => (row[column] === null ? [] : [Number(row[column])]));
}

/** Returns a message for each duplicate in `values`. `what` is the subject of the message. */
export function repeats(what: string, values: readonly unknown[]): string[] {
  return values.flatMap((value, i) => (values.indexOf(value) < i ? [`${what} ${value} occurs twice.`] : []));
}

/**
 * Runs one audit transaction. If `isComplete`, it tries every lookup and also calls `seedbed_check_indexes()`.
 * Otherwise it tries one random lookup per table.
 */
export function audit(session: Session, schema: Schema, isComplete: boolean): Promise<Outcome> {
  return session.run({ level: "repeatable-read" }, async (transaction) => {
    const { host, random } = transaction;
    // Take the snapshot before any table is locked, so that an index may be created after the snapshot.
    await transaction.rows("SELECT 1");
    await transaction.pause();
    const contents: { [table: string]: readonly Row[] } = {};
    for (const { name, lookups } of schema.tables)
      contents[name] = await readTable(transaction, name, isComplete ? lookups : [random.pick(lookups)]);
    const problems = [...schema.problems(contents), ...Object.values(contents).flat().flatMap(wrongDefaults)];
    host.always(problems.length === 0, "invariants-hold", () => problems[0]!);
    if (isComplete) {
      const [row] = await transaction.rows("SELECT seedbed_check_indexes() AS found");
      host.always(row!["found"] === "", "indexes-agree", () => row!["found"]!);
    }
    return { type: "ok", result: schema.entries(contents) };
  });
}

async function readTable(transaction: Transaction, table: string, lookups: readonly string[]): Promise<readonly Row[]> {
  const select = `SELECT *, ${lookups.map((lookup, i) => `${lookup} AS is_${i}`).join(", ")} FROM ${table}`;
  const scanned = await transaction.rows(select);
  const textOf = (rows: readonly Row[]): string => `[${rows.map((row) => JSON.stringify(row)).sort()}]`;
  for (const [i, lookup] of lookups.entries()) {
    const found = textOf(await transaction.rows(`${select} WHERE ${lookup}`));
    const wanted = textOf(scanned.filter((row) => row[`is_${i}`] === "t"));
    transaction.host.always(found === wanted, "indexes-agree", () => {
      return `In ${table}, a lookup of ${lookup} finds ${found}, and a full scan ${wanted}.`;
    });
  }
  return scanned;
}

function wrongDefaults(row: Row): string[] {
  const wrong = Object.keys(row).filter((column) => column.startsWith(ADDED) && column !== ADDED + row[column]);
  return wrong.map((column) => `The column ${column} holds ${row[column]}.`);
}
