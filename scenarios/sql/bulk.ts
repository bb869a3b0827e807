/**
 * The bulk workload for SQL: statements that insert, lock, update or delete a whole group of rows (a "load"), mixed
 * with updates of one of its rows. The batched and the single-row code paths thus run on the same data. The keys of
 * different loads interleave.
 */
import { type Contents, numbersOf, type Schema } from "./audit.ts";
import type { Workload } from "./workload.ts";

/**
 * Number of rows that a fill inserts into each of the two slots. Both counts are large enough for INSERT to write in
 * batches, and the first is large enough for the storage engine to prefetch by default.
 */
const ROWS = [32, 16];
const UNIQUE_VIOLATION = "23505";
const WHOLE_LOAD = 0;

/** The value of a bulk operation. `item` is the id of one row in the slot, or WHOLE_LOAD for all rows of the slot. */
type Input = { readonly entry: number; readonly slot: number; readonly item: number };

const fill = (slot: number, load: number): string =>
  `INSERT INTO items SELECT 10 * n + ${slot}, ${slot}, ${load}, 0 FROM generate_series(1, ${ROWS[slot]}) AS n`;

function statementOf(f: string, { entry, slot, item }: Input): string {
  if (f === "fill") return fill(slot, entry);
  if (f === "clear") return `DELETE FROM items WHERE slot = ${slot}`;
  const where = item === WHOLE_LOAD ? `slot = ${slot}` : `id = ${item}`;
  if (f === "lock") return `SELECT id FROM items WHERE ${where} FOR UPDATE`;
  return `UPDATE items SET amount = amount + 1 WHERE ${where} RETURNING load`;
}

function problems({ items, changes }: Contents): string[] {
  return [...new Set(items!.map(({ load }) => load))].flatMap((load) => {
    const rows = items!.filter((row) => row["load"] === load);
    const count = ROWS[numbersOf(rows, "slot")[0]!];
    if (rows.length !== count) return `The load ${load} has ${rows.length} rows, not ${count}.`;
    const raises = changes!.filter(({ raised }) => raised === load);
    const targets = numbersOf(raises, "item");
    const wanted = numbersOf(rows, "id").map(
      (id) => targets.filter((item) => item === WHOLE_LOAD || item === id).length,
    );
    const amounts = numbersOf(rows, "amount");
    return amounts.join() === wanted.join() ? [] : `The load ${load} has the amounts ${amounts}, not ${wanted}.`;
  });
}

const SCHEMA: Schema = {
  tables: [
    {
      name: "items",
      columns: "id int PRIMARY KEY, slot int, load int, amount int",
      indexes: ["(slot)", "(amount)"],
      lookups: ["slot >= 0", "amount >= 0"],
    },
    { name: "changes", columns: "id int PRIMARY KEY, raised int, item int", indexes: [], lookups: ["id > 0"] },
  ],
  setUp: [fill(0, 0)],
  probe: "UPDATE items SET amount = amount",
  problems,
  entries: ({ changes }) => numbersOf(changes!, "id"),
};

export const BULK: Workload = {
  schema: () => SCHEMA,
  operations: (random) => (entry) => {
    const f = random.pick(["fill", "fill", "lock", "lock", "raise", "raise", "raise", "raise", "clear"]);
    const slot = random.below(ROWS.length);
    const isSingle = f === "raise" && random.chance(500_000);
    return { f, value: { entry, slot, item: isSingle ? 10 * random.between(1, ROWS[slot]!) + slot : WHOLE_LOAD } };
  },
  perform: ({ f, value }, session) =>
    session.run({ expects: f === "fill" ? [UNIQUE_VIOLATION] : [] }, async (transaction) => {
      const { entry, item } = value as Input;
      const [row] = await transaction.rows(statementOf(f, value as Input));
      await transaction.pause();
      await transaction.change("INSERT INTO changes VALUES ($1, $2, $3)", entry, row?.["load"] ?? -1, item);
      return { type: "ok" };
    }),
  reads: () => [],
  checks: [],
  paths: [],
};
