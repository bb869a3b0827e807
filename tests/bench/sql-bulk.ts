/** Statements over many rows in `serve sql`, in Postgres, and in another checkout. Each runs once, with syncs. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { startPostgres } from "../sql/postgres.fixture.ts";
import { startSql } from "../sql/server.fixture.ts";
import { builtMain } from "./built.ts";
import { headline } from "./measure.ts";
import { psql, type Server } from "./sql/tpcb.ts";

const ROWS = Number(process.env["SQL_ROWS"] ?? 200_000);
const STATEMENTS = {
  [`INSERT … SELECT of ${ROWS} rows`]: `INSERT INTO t SELECT n, n % 1000, n % 97, 'row ' || n FROM generate_series(1, ${ROWS}) AS n`,
  "a sum": "SELECT sum(amount) FROM t",
  "CREATE INDEX": "CREATE INDEX ON t (kind)",
  [`UPDATE of ${ROWS >> 3} rows`]: `UPDATE t SET amount = amount + 1 WHERE id <= ${ROWS >> 3}`,
};
const SCRIPT = `CREATE TABLE t (id int PRIMARY KEY, kind int, amount int, note text);
\\timing on
${Object.values(STATEMENTS).join(";\n")};
SELECT count(*), sum(amount) FROM t WHERE kind = 7`;
const TIME = /^Time: ([\d.]+) ms.*$/gm;

async function measure(server: Server & { stop(): Promise<unknown> }): Promise<{ ms: number[]; results: string }> {
  const output = await psql(server, SCRIPT).finally(() => server.stop());
  return { ms: [...output.matchAll(TIME)].map(([, ms]) => Number(ms)), results: output.replace(TIME, "") };
}

export async function benchSqlBulk(against?: string): Promise<void> {
  const main = against && path.resolve(against, "dist/cli/main.js");
  if (main && !fs.existsSync(main)) throw new UsageError(`${main} is missing. Run npm run build in that checkout.`);
  const ours = await measure(await startSql({ main: builtMain() }));
  const postgres = await measure(await startPostgres({ fsync: "on" }));
  const other = main ? await measure(await startSql({ main })) : null;
  if (ours.results !== postgres.results) throw new Error(`The results differ: ${ours.results}${postgres.results}`);
  for (const [at, name] of Object.keys(STATEMENTS).entries()) {
    const [ms, theirs, before] = [ours.ms[at]!, postgres.ms[at]!, other?.ms[at]];
    const change = before ? `; ${(ms / before).toFixed(2)} of the other commit's ${before.toFixed(0)} ms` : "";
    headline(
      name,
      `${(ms / theirs).toFixed(1)} times`,
      `${ms.toFixed(0)} ms, Postgres ${theirs.toFixed(0)} ms${change}`,
    );
  }
}
