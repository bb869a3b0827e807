/**
 * Generated statements give the same answers on `seedbed serve sql` as on Debian's Postgres.
 * SEEDBED_SQL_SEED and SEEDBED_SQL_STATEMENTS choose other statements.
 */
import { afterAll, beforeAll, expect, inject, it } from "vitest";
import { install } from "../guests/install.fixture.ts";
import { type Compared, compare, isDifferent } from "./differential/compare.fixture.ts";
import { isDocumented } from "./differential/documented.fixture.ts";
import { type Postgres, startPostgres } from "./postgres.fixture.ts";
import { type SqlProcess, startSql } from "./server.fixture.ts";
import { sweep } from "../sweep.ts";

const SEED = process.env.SEEDBED_SQL_SEED ?? "1";
const COUNT = Number(process.env.SEEDBED_SQL_STATEMENTS ?? sweep(2_000, 10_000));

let postgres: Postgres | undefined;
let seedbed: SqlProcess | undefined;
let all: Compared[];

beforeAll(async () => {
  install("tests/sql");
  postgres = await startPostgres({ jit: "off", autovacuum: "off" });
  seedbed = await startSql({ main: inject("compiledMain") });
  all = await compare({ postgres: postgres.url, seedbed: seedbed.url }, SEED, COUNT);
});

afterAll(() => Promise.all([postgres?.stop(), seedbed?.stop()]));

function share(isCounted: (compared: Compared) => boolean): number {
  return all.filter(isCounted).length / all.length;
}

it("gives equal rows, columns, command tags and errors, apart from the documented differences", () => {
  const unexplained = all.filter((compared) => isDifferent(compared) && !isDocumented(compared));
  expect(unexplained.slice(0, 3), `${unexplained.length} differences with seed ${SEED}`).toEqual([]);
  expect(share(isDifferent)).toBeLessThan(0.002);
});

it("refuses only statements whose operands have random types", () => {
  const refused = all.filter(({ seedbed }) => seedbed.message?.startsWith("not supported"));
  expect(refused.filter(({ statement }) => statement.kind !== "illTyped")).toEqual([]);
});

it("compares statements that mostly succeed, and often return rows", () => {
  expect(share(({ seedbed }) => seedbed.error === undefined)).toBeGreaterThan(0.8);
  expect(share(({ seedbed }) => (seedbed.rows?.length ?? 0) > 0)).toBeGreaterThan(0.4);
  expect(share(({ seedbed }) => (seedbed.rows?.length ?? 0) > 2)).toBeGreaterThan(0.1);
  expect(share(({ statement }) => statement.parameters.some(({ isBinary }) => isBinary))).toBeGreaterThan(0.1);
});

it("covers the documented clauses, and the errors that applications handle", () => {
  const succeeded = all.filter(({ seedbed }) => seedbed.error === undefined).map(({ statement }) => statement.text);
  const clauses = [
    ...["CREATE UNIQUE INDEX", "ADD COLUMN", "DROP INDEX", "DROP TABLE", "REFERENCES", "CHECK", "serial", "IDENTITY"],
    ...["DO UPDATE", "DO NOTHING", "RETURNING", "DELETE", "INNER JOIN", "LEFT JOIN", "EXISTS (SELECT", "IN (SELECT"],
    ...["GROUP BY", "HAVING", "LIMIT", "SKIP LOCKED", "NOWAIT", "ROLLBACK TO", "RELEASE", "advisory", "SHOW"],
  ];
  expect(clauses.filter((clause) => !succeeded.some((text) => text.includes(clause)))).toEqual([]);
  const codes = new Set(all.map(({ seedbed }) => seedbed.error?.slice(0, 5)));
  const expected = "22001 22003 22012 22P02 23502 23503 23505 23514 25P02 42601 42703 42803 42804 42883 42P01";
  expect(expected.split(" ").filter((code) => !codes.has(code))).toEqual([]);
});
