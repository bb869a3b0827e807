/**
 * The list-append workload for SQL: transactions append to lists and read them, by primary key or through an index. The
 * checker `list-append` verifies their isolation level.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { ClientStep } from "../../checkers/sql/snapshot-monitor.ts";
import { satisfies } from "../../run/named-checks.ts";
import type { Check, Outcome } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { seesCompletedAppends } from "../txn/isolation.ts";
import type { Schema } from "./audit.ts";
import type { Row } from "./driver.ts";
import type { Transaction } from "./transaction.ts";
import type { Workload } from "./workload.ts";

type Micro = readonly [f: "r" | "append", key: number, value: PlainJson];

const UNIQUE_VIOLATION = "23505";
const RACED = "sql: an insert loses a race, and becomes an update";
/**
 * The range of keys in use advances by one after this many operations, so that inserts of new lists race during the
 * whole run.
 */
const GENERATION_OPERATIONS = 30;

const INSERT = "INSERT INTO lists VALUES ($1, $1, $2::int::text, $2::int)";
const APPEND = "items = lists.items || ',' || $2::int::text, newest = $2::int";
const UPSERT = `${INSERT} ON CONFLICT (id) DO UPDATE SET ${APPEND}`;

const SCHEMA: Schema = {
  tables: [
    {
      name: "lists",
      columns: "id int PRIMARY KEY, alias int NOT NULL, items text NOT NULL, newest int",
      indexes: ["(alias)", "(newest)", "(alias, newest)"],
      lookups: ["alias >= 0", "newest > -100", "alias = 0 AND newest > -100"],
    },
  ],
  setUp: ["CREATE INDEX lists_1 ON lists (newest)"],
  probe: "UPDATE lists SET newest = newest",
  problems: ({ lists }) =>
    lists!
      .filter(({ items, newest }) => items!.split(",").at(-1) !== newest)
      .map(({ id, newest }) => `The list ${id} does not end in ${newest}.`),
  entries: () => [],
};

async function append(transaction: Transaction, key: number, item: number): Promise<void> {
  const { random } = transaction;
  // Sometimes append -1 and roll back to a savepoint. If the rollback leaks the item, the checker rejects the read that
  // sees it.
  if (random.chance(150_000)) await transaction.runAndRollBack(() => transaction.change(UPSERT, key, -1));
  if (random.chance(500_000)) {
    const update = `UPDATE lists SET ${APPEND} WHERE ${random.pick(["id", "alias"])} = $1`;
    if ((await transaction.change(update, key, item)) === 1) return;
    if ((await transaction.attempt([UNIQUE_VIOLATION], () => transaction.change(INSERT, key, item))) !== null) return;
    transaction.host.reachable(RACED);
  }
  await transaction.change(UPSERT, key, item);
}

const itemsOf = (row: Row | undefined): PlainJson => (row === undefined ? null : row["items"]!.split(",").map(Number));

async function read(transaction: Transaction, key: number): Promise<PlainJson> {
  const column = transaction.random.pick(["id", "alias"]);
  const [row] = await transaction.rows(`SELECT items FROM lists WHERE ${column} = $1`, key);
  return itemsOf(row);
}

async function perform(transaction: Transaction, planned: readonly Micro[]): Promise<Outcome> {
  const { host, level } = transaction;
  const done: Micro[] = [];
  for (const [f, key, item] of planned) {
    if (done.length > 0) await transaction.pause();
    if (f === "append") await append(transaction, key, item as number);
    const value = f === "r" ? await read(transaction, key) : item;
    if (done.length === 0 || level === "read-committed") observeStep(host, { kind: "snapshot" });
    if (f === "r") observeStep(host, { kind: "read", items: (value ?? []) as number[] });
    done.push([f, key, value]);
  }
  observeStep(host, { kind: "committing", items: done.flatMap(([f, , item]) => (f === "r" ? [] : [item as number])) });
  return { type: "ok", value: done };
}

/**
 * The consistency model to check for each isolation level. The models have no session guarantees, because a client may
 * reconnect to a front end whose clock is behind.
 */
const MODELS: { readonly [isolation: string]: string } = {
  serializable: "serializable",
  "repeatable-read": "snapshot-isolation",
};

const ISOLATED: Check = {
  name: "list-append",
  check: (run) => {
    const model = MODELS[String(run.settings["isolation"])] ?? "read-committed";
    return satisfies("list-append", { "consistency-models": model }).check(run);
  },
};

/** An operation that reads the lists 0 to 19, which are all that a run uses, with one table scan. */
const READ_ALL = { f: "txn", value: Array.from({ length: 20 }, (_, key) => ["r", key, null]) };

async function readAll(transaction: Transaction): Promise<Outcome> {
  const lists = new Map((await transaction.rows("SELECT id, items FROM lists")).map((row) => [Number(row["id"]), row]));
  return { type: "ok", value: READ_ALL.value.map((_, key) => ["r", key, itemsOf(lists.get(key))]) };
}

export const APPEND_LISTS: Workload = {
  schema: () => SCHEMA,
  operations: (random, { settings }) => {
    let items = 0;
    return (id) => {
      const drawStep = (): Micro[] => {
        const key = Math.floor(id / GENERATION_OPERATIONS) + random.below(settings.keys);
        const steps: Micro[] = [
          ["r", key, null],
          ["append", key, ++items],
        ];
        return random.pick([steps, steps.slice(0, 1), steps.slice(1), steps.toReversed()]);
      };
      return { f: "txn", value: Array.from({ length: random.between(1, 3) }, drawStep).flat() };
    };
  },
  perform: ({ value }, session) => {
    const planned = value as unknown as readonly Micro[];
    return session.run({}, planned.length === READ_ALL.value.length ? readAll : (each) => perform(each, planned));
  },
  reads: () => [READ_ALL],
  checks: [ISOLATED, seesCompletedAppends],
  paths: [RACED],
};

function observeStep(host: Host, step: ClientStep): void {
  host.observe("sql.client", () => step);
}
