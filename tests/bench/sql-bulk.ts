/** Statements over many rows in `serve sql`, in Postgres, and in another checkout, at two sizes and with syncs. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { startPostgres } from "../sql/postgres.fixture.ts";
import { startSql } from "../sql/server.fixture.ts";
import { builtMain } from "./built.ts";
import { headline, inTurns } from "./measure.ts";
import { psql, type Server } from "./sql/tpcb.ts";

const ROWS = Number(process.env["SQL_ROWS"] ?? 250_000);

const tablesOf = (rows: number): string => `
CREATE TABLE users (id int PRIMARY KEY, name text, city int);
CREATE TABLE orders (id int PRIMARY KEY, buyer int, total int, note text);
CREATE TABLE copies (id int, buyer int, total int, note text);
CREATE INDEX ON orders (buyer);
INSERT INTO users SELECT n, 'user ' || n, n % 50 FROM generate_series(1, ${rows / 10}) AS n;
INSERT INTO orders SELECT n, 1 + n % ${rows / 10}, n % 997, 'note ' || n FROM generate_series(1, ${rows}) AS n;
ANALYZE`;

const statementsOf = (rows: number): Record<string, string> => ({
  "a sum": "SELECT sum(total) FROM orders",
  "a join with groups": "SELECT city, sum(total) FROM users u JOIN orders o ON o.buyer = u.id GROUP BY city ORDER BY 1",
  "INSERT … SELECT of a fifth": `INSERT INTO copies SELECT * FROM orders WHERE id <= ${rows / 5}`,
  "UPDATE of a twentieth": `UPDATE orders SET total = total + 1 WHERE id <= ${rows / 20}`,
});

async function compare(servers: readonly Server[], rows: number): Promise<void> {
  for (const server of servers) await psql(server, tablesOf(rows));
  // Small statements are repeated, because processor time is counted in hundredths of a second.
  const repeats = ROWS / rows;
  for (const [name, statement] of Object.entries(statementsOf(rows))) {
    const results = new Set<string>();
    const [ours, theirs, other] = await inTurns(servers, async (server) => {
      results.add(await psql(server, `${statement};\n`.repeat(repeats)));
      return 1_000 * repeats;
    });
    if (results.size > 1) throw new Error(`The results of ${statement} differ.`);
    const change = other ? `; ${(ours! / other).toFixed(2)} of the other commit's ${other.toFixed(0)} ms` : "";
    const figures = `${ours!.toFixed(0)} ms, Postgres ${theirs!.toFixed(0)} ms${change}`;
    headline(`${rows.toLocaleString("en")} orders: ${name}`, `${(ours! / theirs!).toFixed(1)} times`, figures);
  }
}

export async function benchSqlBulk(against?: string): Promise<void> {
  const main = against && path.resolve(against, "dist/cli/main.js");
  if (main && !fs.existsSync(main)) throw new UsageError(`${main} is missing. Run npm run build in that checkout.`);
  for (const rows of [ROWS / 10, ROWS]) {
    const servers: (Server & { stop(): Promise<unknown> })[] = [];
    try {
      servers.push(await startSql({ main: builtMain() }));
      servers.push(await startPostgres({ fsync: "on", max_parallel_workers_per_gather: "0" }));
      if (main) servers.push(await startSql({ main }));
      await compare(servers, rows);
    } finally {
      for (const server of servers) await server.stop();
    }
  }
}
