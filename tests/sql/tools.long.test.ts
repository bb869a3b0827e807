/** Tools that read the catalogue do the same on `seedbed serve sql` as on Postgres. */
import { execFile } from "node:child_process";
import * as path from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import "../cli/compiled.ts";
import { install } from "../guests/install.fixture.ts";
import { type Postgres, postgresProgram, startPostgres } from "./postgres.fixture.ts";
import { type SqlProcess, startSql } from "./server.fixture.ts";
import { PACKAGES, TOOLS } from "./tools.fixture.ts";

let postgres: Postgres;
let seedbed: SqlProcess;

function run(program: string, words: readonly string[], input = "") {
  const running = promisify(execFile)(postgresProgram(program), words, { env: {} });
  running.child.stdin!.end(input);
  return running;
}

const fixture = (name: string) => path.join(import.meta.dirname, "fixtures", name);
const load = (url: string, script: string) => run("psql", ["-Xq", "-v", "ON_ERROR_STOP=1", url], script);

/** Without the server's version, and the random key that newer releases of pg_dump write. */
async function dump(url: string, ...flags: string[]): Promise<string> {
  const { stdout, stderr } = await run("pg_dump", [...flags, url]);
  expect(stderr).toBe("");
  return stdout.replace(/^(-- Dumped |\\(un)?restrict ).*\n/gm, "");
}

beforeAll(async () => {
  install(PACKAGES);
  [postgres, seedbed] = await Promise.all([startPostgres(), startSql({ main: inject("compiledMain") })]);
  for (const { url } of [postgres, seedbed]) await load(url, `\\i '${fixture("shop.sql")}'`);
});
afterAll(() => Promise.all([postgres.stop(), seedbed.stop()]));

test("psql describes a database, and the catalogue answers, as on Postgres", async () => {
  const words = ["-XAa", "-v", "VERBOSITY=sqlstate", "-f", fixture("catalogue.sql")];
  const [expected, found] = await Promise.all([postgres, seedbed].map(({ url }) => run("psql", [...words, url])));
  expect(expected.stdout).toContain("Referenced by:");
  expect.soft(found.stderr).toBe(expected.stderr);
  expect(found.stdout).toBe(expected.stdout);
});

test("pg_dump writes the script that it writes for Postgres, and both servers load it", async () => {
  const script = await dump(seedbed.url);
  expect(script).toContain("COPY public.customers");
  expect(script).toBe(await dump(postgres.url));
  const inserts = ["--data-only", "--rows-per-insert=300", "--table=bare", "--table=customers"];
  expect(await dump(seedbed.url, ...inserts)).toBe(await dump(postgres.url, ...inserts));
  const copy = await startSql({ main: inject("compiledMain") });
  onTestFinished(async () => void (await copy.stop()));
  await load(postgres.url, "create database copy");
  const urls = [copy.url, postgres.url.replace(/postgres$/, "copy")];
  for (const url of urls) await load(url, script);
  expect(await dump(urls[0])).toBe(await dump(urls[1]));
});

test.each(Object.entries(TOOLS))("%s changes a schema as on Postgres", async (_, tool) => {
  const expected = await tool(postgres.url);
  expect(await tool(seedbed.url)).toEqual(expected);
  expect(await dump(seedbed.url, "--schema-only")).toBe(await dump(postgres.url, "--schema-only"));
  expect(seedbed.log()).not.toContain("internal error");
});
