/** No statement, however deep or large, harms the server or its parser, which is WebAssembly with a stack of its own. */
import * as net from "node:net";
import * as v8 from "node:v8";
import * as vm from "node:vm";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { SQL_LIMITS } from "../../systems/sql/index.ts";
import { loadParser } from "../../systems/sql/node/parser.ts";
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
});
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

test("failed statements neither corrupt the parser nor leak its memory", async () => {
  v8.setFlagsFromString("--expose-gc");
  const collect = vm.runInNewContext("gc");
  // An instance of the parser has 40 MB.
  const externalMb = (): number => {
    collect();
    return process.memoryUsage().external / 1e6;
  };
  const parse = await loadParser();
  const sample = "with a as (select 'é', 1.5) update t set v = case when $1 then array[1] end from a returning *";
  const [tree, before] = [parse(sample), externalMb()];
  const literal = `'${"x".repeat(500_000)}'`;
  for (const [sql, code, rounds] of [
    [`select ${literal} from`, "42601", 60],
    [`select ${literal}, ${"(".repeat(20_000)}`, "54001", 20],
    [`select 1${"+1".repeat(50_000)}`, "54001", 10],
  ] as const) {
    for (let round = 0; round < rounds; round++) {
      expect(() => parse(sql)).toThrow(expect.objectContaining({ code }));
      expect(parse(sample)).toEqual(tree);
    }
    await expect.poll(externalMb, { timeout: 30_000, interval: 200 }).toBeLessThan(before + 20);
  }
});
