/** Statements that insert, update or delete a whole load of rows. The keys of different loads interleave. */
import { type Contents, numbersOf, type Schema } from "./audit.ts";
import type { Workload } from "./workload.ts";

/** Enough for an INSERT to work in batches. */
const ROWS = 16;
const UNIQUE_VIOLATION = "23505";

const fill = (slot: number, load: number): string =>
  `INSERT INTO items SELECT 10 * n + ${slot}, ${slot}, ${load}, 0 FROM generate_series(1, ${ROWS}) AS n`;

function problems({ items, changes }: Contents): string[] {
  return [...new Set(items!.map(({ load }) => load))].flatMap((load) => {
    const amounts = numbersOf(
      items!.filter((row) => row["load"] === load),
      "amount",
    );
    const wanted = changes!.filter(({ raised }) => raised === load).length;
    if (amounts.length === ROWS && amounts.every((amount) => amount === wanted)) return [];
    return `The load ${load} has the amounts ${amounts}, not ${ROWS} times ${wanted}.`;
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
    { name: "changes", columns: "id int PRIMARY KEY, raised int", indexes: [], lookups: ["id > 0"] },
  ],
  setUp: [fill(0, 0)],
  probe: "UPDATE items SET amount = amount",
  problems,
  entries: ({ changes }) => numbersOf(changes!, "id"),
};

export const BULK: Workload = {
  schema: () => SCHEMA,
  operations: (random) => (entry) => ({
    f: random.pick(["fill", "fill", "raise", "raise", "raise", "clear"]),
    value: { entry, slot: random.below(2) },
  }),
  perform: ({ f, value }, session) =>
    session.run({ expects: f === "fill" ? [UNIQUE_VIOLATION] : [] }, async (transaction) => {
      const { entry, slot } = value as { readonly entry: number; readonly slot: number };
      const raise = `UPDATE items SET amount = amount + 1 WHERE slot = ${slot} RETURNING load`;
      const clear = `DELETE FROM items WHERE slot = ${slot}`;
      const [row] = await transaction.rows(f === "fill" ? fill(slot, entry) : f === "raise" ? raise : clear);
      await transaction.pause();
      await transaction.change("INSERT INTO changes VALUES ($1, $2)", entry, row?.["load"] ?? -1);
      return { type: "ok" };
    }),
  reads: () => [],
  checks: [],
  paths: [],
};
