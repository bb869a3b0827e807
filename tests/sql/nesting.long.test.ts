/** No statement, however deep or large, harms the server or its parser, which is WebAssembly with a stack of its own. */
import * as fs from "node:fs";
import * as net from "node:net";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { SQL_LIMITS } from "../../systems/sql/index.ts";
import { query, RawClient, startup } from "../../systems/sql/wire/client.fixture.ts";
import "../cli/compiled.ts";
import { type SqlProcess, startSql } from "./server.fixture.ts";

let server: SqlProcess;
let socket: net.Socket;
const client = new RawClient((bytes) => socket.write(bytes));
beforeAll(async () => {
  server = await startSql({ main: inject("compiledMain") });
  socket = net.connect(server.port, "127.0.0.1");
  socket.on("data", (bytes: Buffer) => client.receive(bytes)).on("close", () => client.receive(null));
  await client.ask(startup());
}, 120_000);
afterAll(() => server.stop());

/** The SQLSTATE, or "ok". The session must then still parse and run a new statement. */
async function outcomeOf(sql: string): Promise<string> {
  const error = (await client.ask(query(sql))).find((reply) => reply[0] === "E");
  expect(await client.ask(query(`select ${sql.length}`))).toContain(`D ${sql.length}`);
  return error?.slice(-5) ?? "ok";
}

/** What comes first, what opens a level, the innermost text, what closes a level, and what comes last. */
const NESTINGS: { readonly [kind: string]: readonly string[] } = {
  parentheses: ["select ", "(", "1", ")"],
  "operators on the left": ["select ", "", "1", "+1"],
  "operators on the right": ["select ", "1+(", "1", ")"],
  signs: ["select ", "+", "1", ""],
  "prefix operators": ["select ", "not ", "true", ""],
  conditions: ["select ", "true and (false or ", "true", ")"],
  "null tests": ["select ", "", "1", " is null"],
  casts: ["select ", "", "1", "::int"],
  calls: ["select ", "abs(", "1", ")"],
  coalesce: ["select ", "coalesce(", "1", ")"],
  case: ["select ", "case when true then ", "1", " end"],
  between: ["select ", "true between false and (", "true", ")"],
  lists: ["select ", "true in (", "true", ")"],
  arrays: ["select array", "[", "1", "]"],
  rows: ["select ", "row(", "1", ")"],
  subqueries: ["select ", "(select ", "1", ")"],
  exists: ["select ", "where exists (select ", "", ")"],
  "derived tables": ["select ", "from (select ", "", ") t"],
  with: ["", "with t as (", "select 1", ") table t"],
  unions: ["select 1", "", "", " union select 1"],
  joins: ["select from (select) t", "", "", " cross join (select)"],
  checks: ["create table t (i int check (", "not ", "true", "", ")); insert into t default values; drop table t"],
  "jsonb values": ["select '", "[", "1", "]", "'::jsonb"],
  "json values": ["select '", '{"a":', "1", "}", "'::json"],
  "array values": ["select '", "{", "1", "}", "'::int[]"],
  comments: ["select 1 ", "/*", "", "*/"],
};

test.each(Object.entries(NESTINGS))("nested %s", async (_, [first, open, inner, close, last = ""]) => {
  const outcomes: string[] = [];
  // Up to the limits of the binder and of the tree, and past the parser's own stacks.
  for (const depth of [10, 140, 290, 490, 3_000, 30_000])
    outcomes.push(await outcomeOf(first + open!.repeat(depth) + inner + close!.repeat(depth) + last));
  expect(outcomes.join()).toMatch(/^(ok|0A000)(,(ok|0A000))*(,54001)*$/);
});

test("a statement or a message past the limit on size fails", async () => {
  for (const size of [SQL_LIMITS.statementBytesMax, SQL_LIMITS.messageBytesMax])
    expect(await outcomeOf(`select '${"x".repeat(size)}'`)).toBe("54000");
});

test("failed statements leak no memory", async () => {
  const residentMb = (): number =>
    Number(/VmRSS:\s*(\d+)/.exec(fs.readFileSync(`/proc/${server.pid}/status`, "utf8"))![1]) / 1_024;
  const literal = `'${"x".repeat(900_000)}'`;
  const failures = { "42601": `select ${literal} from`, "54001": `select ${literal}${"+1".repeat(20_000)}` };
  const before = residentMb();
  for (let round = 0; round < 30; round++) {
    for (const [code, sql] of Object.entries(failures)) expect(await outcomeOf(sql)).toBe(code);
  }
  expect(residentMb() - before).toBeLessThan(150);
  expect(server.log()).not.toContain("internal error");
});
