/** Statements outside of a transaction race, and a client cannot tell a delayed commit from a slow one. */
import { describe, expect, test } from "vitest";
import { extended, play } from "./real/sessions.fixture.ts";
import { FLUSH, message, SYNC } from "./wire.ts";

const SCHEMA = "CREATE TABLE IF NOT EXISTS t (n int); CREATE TABLE IF NOT EXISTS u (n int PRIMARY KEY)";
const NEXT = "INSERT INTO t SELECT coalesce(max(n), 0) + 1 FROM t";
const FUNCTION = `CREATE FUNCTION next() RETURNS void LANGUAGE sql AS '${NEXT}'`;
const SEEDS = ["1", "2", "3", "4", "5", "6"];
const [PARSE, ...EXECUTE] = extended(NEXT);

/** Plays a script with each seed, and returns the distinct results. */
async function resultsOf(script, engine, schema = SCHEMA) {
  const results = new Set();
  for (const seed of SEEDS) {
    const waiting = (stage) => stage.sleep(2000).then(() => script(stage));
    const { result, refusal } = await play(waiting, { seed, engine, argv: ["--sql", schema], delaysCommits: true });
    expect(refusal).toBeNull();
    results.add(result);
  }
  return [...results].sort();
}

/** Returns a script in which two clients issue numbers at once. It reports whether one was issued twice. */
const racing =
  (issue) =>
  async ({ connect, sleep }) => {
    const clients = [await connect(), await connect()];
    for (let round = 0; round < 4; round++) await Promise.all([...clients.map(issue), sleep(200)]);
    return clients[0].query("SELECT count(*) || ' ' || (count(DISTINCT n) < 8) FROM t");
  };

const sent = (client, messages, until = "Z") => {
  client.send(...messages);
  return client.until(until);
};

describe.each(["installed", "seedbed"])("on the engine %s", (engine) => {
  test.each([
    ["a simple query", (client) => client.query(NEXT)],
    ["the extended protocol", (client) => sent(client, [PARSE, ...EXECUTE, SYNC])],
    [
      "a statement that is described first",
      (client) => sent(client, [PARSE, message("D", "S"), FLUSH], "n").then(() => sent(client, [...EXECUTE, SYNC])),
    ],
  ])("%s races with some seeds", async (_name, issue) => {
    expect(await resultsOf(racing(issue), engine)).toEqual(["8 false", "8 true"]);
  });

  test("errors, pipelines, transactions and the unnamed statement behave as without a delay", async () => {
    const script = async ({ connect, sleep }) => {
      const client = await connect();
      const replies = [await sent(client, [PARSE, ...EXECUTE, SYNC]), await sent(client, [...EXECUTE, SYNC])];
      const texts = ["INSERT INTO u VALUES (1)", "INSERT INTO u VALUES (1)", "BEGIN", NEXT, "ROLLBACK", NEXT];
      client.send(...texts.map((text) => message("Q", text)));
      for (const _ of texts) replies.push((await client.until("Z")).slice(0, 6));
      await sleep(1000);
      // The statement of a client that leaves at once still commits.
      client.send(message("Q", NEXT), message("X"));
      await sleep(100);
      return [...replies, await (await connect()).query("SELECT sum(n) FROM t")].join();
    };
    expect(await resultsOf(script, engine)).toEqual([
      "INSERT 0 1,INSERT 0 1,INSERT,23505 ,BEGIN,INSERT,ROLLBA,INSERT,10",
    ]);
  });

  test("a server that stops before the commit does not acknowledge the statement", async () => {
    const script = async ({ connect, sleep, strike }) => {
      const client = await connect();
      const reply = client.query(NEXT);
      await sleep(2);
      await strike((control) => control.stop("db"));
      await sleep(10_000);
      await strike((control) => control.boot("db"));
      await sleep(2000);
      return `${(await reply).slice(0, 6)}: ${await (await connect()).query("SELECT count(*) FROM t")}`;
    };
    expect(await resultsOf(script, engine)).toEqual(["57P01 : 0", "INSERT: 1"]);
  });
});

test("a function that reads and then writes races", async () => {
  const script = racing((client) => client.query("SELECT next()"));
  expect(await resultsOf(script, "installed", `${SCHEMA}; ${FUNCTION}`)).toEqual(["8 false", "8 true"]);
});

test.each([
  ["no function", SCHEMA, "SELECT now()", []],
  ["a function from the start", `${SCHEMA}; ${FUNCTION}`, "SELECT 1", [expect.stringContaining("one step")]],
  ["a function that a program creates", SCHEMA, FUNCTION, [expect.stringContaining("one step")]],
])("what is untested in a database with %s", async (_name, schema, sql, expected) => {
  const { leftOut } = await play(async ({ connect }) => (await connect()).query(sql), { argv: ["--sql", schema] });
  expect(leftOut).toEqual(expected);
});
