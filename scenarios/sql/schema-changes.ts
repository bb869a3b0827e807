/** Creates a workload's tables, and changes them while other clients write. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Outcome } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { ADDED, type Schema } from "./audit.ts";
import type { Session } from "./session.ts";

const CHANGES = ["CREATE INDEX", "DROP INDEX", "ALTER TABLE"];
const pathOf = (change: string): string => `sql: ${change} commits during the workload`;

export const CHANGE_PATHS: readonly string[] = CHANGES.map(pathOf);

/**
 * The SQLSTATEs that racing schema changes may cause: a relation, a type or a column already exists, or an index or a
 * type does not exist.
 */
const RACES = ["42P07", "23505", "42701", "42704", "42710"];

/**
 * Creates the workload's tables in one transaction. All clients race to do so. Returns true if the tables now exist,
 * whichever client created them.
 */
export async function createSchema(session: Session, { tables, setUp }: Schema): Promise<boolean> {
  const statements = [...tables.map(({ name, columns }) => `CREATE TABLE ${name} (${columns})`), ...setUp];
  // The loser of the race gets 42P07 (duplicate table) or, if it had to wait for the winner, 23505 (duplicate key in
  // the catalogue), as in Postgres.
  const expects = ["42P07", "23505"];
  const outcome = await session.run({ isImplicit: true, expects }, async (transaction) => {
    await transaction.change(statements.join("; "));
    return { type: "ok" };
  });
  return outcome.type === "ok" || expects.includes(outcome.error);
}

/** Draws a random schema change. Returns its statements, which run in one transaction. */
export function drawSchemaChange(random: Random, { tables }: Schema, hasRenames: boolean): string[] {
  const { name: table, indexes } = random.pick(tables.filter((each) => each.indexes.length > 0));
  if (hasRenames && random.chance(400_000)) return drawRename(random, table);
  const index = random.below(indexes.length);
  const column = random.between(1, 3);
  const name = `${table}_${index}`;
  const create = `CREATE INDEX ${name} ON ${table} ${indexes[index]}`;
  const add = `ALTER TABLE ${table} ADD COLUMN ${ADDED}${column} int NOT NULL DEFAULT ${column}`;
  return random.pick([[create], [create], [`DROP INDEX ${name}`], [`DROP INDEX IF EXISTS ${name}`, create], [add]]);
}

/**
 * Draws a schema change that renames a table, or creates or alters an enum type. Each rename is reversed in the same
 * transaction, so other clients must never see the temporary name.
 */
function drawRename(random: Random, table: string): string[] {
  const type = `${table}_grade`;
  const column = `${ADDED}0`;
  const andBack = (what: (from: string, to: string) => string, name: string) => [
    what(name, `${name}_old`),
    what(`${name}_old`, name),
  ];
  const create = [
    `CREATE TYPE ${type} AS ENUM ('0')`,
    `ALTER TABLE ${table} ADD COLUMN ${column} ${type} NOT NULL DEFAULT '0'`,
    `CREATE INDEX ON ${table} (${column})`,
  ];
  const alter = random.pick([
    andBack((from, to) => `ALTER TYPE ${type} RENAME VALUE '${from}' TO '${to}'`, "0"),
    [`ALTER TYPE ${type} ADD VALUE '${random.between(1, 20)}' BEFORE '0'`],
  ]);
  // A run has few schema changes of this kind, so the enum type seldom exists yet. The last choice therefore creates
  // and alters it in one transaction.
  return random.pick([
    andBack((from, to) => `ALTER TABLE ${from} RENAME TO ${to}`, table),
    alter,
    create,
    [...create, ...alter],
  ]);
}

export async function changeSchema(session: Session, host: Host, value: PlainJson): Promise<Outcome> {
  const statements = value as readonly string[];
  const isImplicit = statements.length === 1 && host.random.chance(500_000);
  const outcome = await session.run({ isImplicit, expects: RACES }, async (transaction) => {
    if (!isImplicit && host.random.chance(500_000)) {
      // Take the snapshot early. Above read committed, the schema change must still cover rows that other clients write
      // after the snapshot.
      await transaction.rows("SELECT 1");
      await transaction.pause();
    }
    for (const statement of statements) await transaction.change(statement);
    return { type: "ok" };
  });
  const change = CHANGES.find((one) => statements[0]!.startsWith(one));
  if (outcome.type === "ok" && change !== undefined) host.reachable(pathOf(change));
  return outcome;
}
