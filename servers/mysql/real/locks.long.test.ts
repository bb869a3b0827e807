/** Drawn patterns of locks and time zones, against the installed server with its own detection of deadlocks. */
import { describe, expect, onTestFinished, test } from "vitest";
import { writableCacheOf } from "../../../runtime/guests/project/cache.ts";
import { Random } from "../../../sim/random.ts";
import { has } from "../../../tests/setup/programs.ts";
import { sweep } from "../../../tests/sweep.ts";
import { COMMAND, command } from "../wire.ts";
import { Daemon } from "./daemon.ts";
import { requireMysql } from "./installed.ts";
import { play, replayed, type Stage } from "./sessions.fixture.ts";

/** The steps of a pattern are written as "session: statement". `isExact` is true if the victims are determined. */
type Pattern = { readonly steps: readonly string[]; readonly isExact: boolean };

const SESSIONS = [0, 1, 2, 3];
const SETUP = [
  "DROP TABLE IF EXISTS child, t, work",
  "CREATE TABLE t (id int PRIMARY KEY, n int, u int UNIQUE)",
  "CREATE TABLE child (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES t (id))",
  "CREATE TABLE work (id int PRIMARY KEY AUTO_INCREMENT)",
  "INSERT INTO t VALUES (1, 0, 1), (2, 0, 2), (3, 0, 3)",
];
const bump = (ids) => `UPDATE t SET n = n + 1 WHERE id IN (${ids})`;
const heavy = (session) => `${session}: INSERT INTO work VALUES ${Array(16).fill("()")}`;
const begin = (...sessions) => sessions.map((each) => `${each}: BEGIN`);

const PATTERNS: { readonly [name: string]: (random: Random) => Pattern } = {
  "inserts of one key": (random) => {
    const waiters = [1, 2, 3].slice(0, random.between(1, 3));
    const byUnique = random.chance(500_000);
    const insert = (i) => `${i}: INSERT INTO t VALUES (${byUnique ? 10 + i : 10}, 0, ${byUnique ? 10 : 10 + i})`;
    const own = random.pick([[], begin(...waiters), [...begin(...waiters), heavy(waiters.at(-1))]]);
    const end = random.pick(["ROLLBACK", "ROLLBACK", "COMMIT"]);
    const steps = [...own, "0: BEGIN", insert(0), ...waiters.map(insert), `0: ${end}`];
    return { steps, isExact: own.length > waiters.length && waiters.length < 3 };
  },
  "inserts after a delete": (random) => {
    const inserts = [1, 2].map((i) => `${i}: INSERT INTO t VALUES (1, 0, NULL)`);
    const end = random.pick(["ROLLBACK", "COMMIT"]);
    return { steps: [...begin(0, 1, 2), "0: DELETE FROM t WHERE id = 1", ...inserts, `0: ${end}`], isExact: false };
  },
  "inserts that wait for their parent": () => {
    const inserts = [1, 2].map((i) => `${i}: INSERT INTO child VALUES (${i}, 1)`);
    return { steps: [...begin(0, 1, 2), `0: ${bump(1)}`, ...inserts, "0: COMMIT"], isExact: true };
  },
  "a statement outside of a transaction": (random) => ({
    steps: ["0: BEGIN", heavy(0), `0: ${bump(2)}`, `1: ${bump([1, 2])}`, `0: ${bump(random.pick([1, 1, 3]))}`],
    isExact: true,
  }),
  "inserts of several rows": (random) => {
    const insert = (...ids) => `INSERT INTO t VALUES ${ids.map((id) => `(${id}, 0, NULL)`)}`;
    const steps = [
      ...begin(0, 1),
      heavy(random.below(2)),
      `0: ${insert(20)}`,
      `1: ${insert(10, 20)}`,
      `0: ${insert(10)}`,
    ];
    return { steps, isExact: true };
  },
  "a cycle with a heavy transaction": (random) => ({
    steps: [...begin(0, 1), heavy(random.below(2)), `0: ${bump(1)}`, `1: ${bump(2)}`, `0: ${bump(2)}`, `1: ${bump(1)}`],
    isExact: true,
  }),
};

const stepsOf = ({ steps }: Pattern) => steps.map((step) => [Number(step[0]), step.slice(3)] as const);

/** Returns the sessions that got a deadlock, for each pattern. Every session commits at the end. */
function realVictims(patterns: readonly Pattern[]): number[][] {
  const daemon = new Daemon(requireMysql());
  onTestFinished(() => daemon.stop());
  daemon.start(daemon.emptyImage(writableCacheOf(process.cwd())), ["--innodb-deadlock-detect=1"], true);
  const backends = SESSIONS.map(() => daemon.connect());
  for (const each of backends) each.logIn();
  for (const each of backends) for (const sql of ["CREATE DATABASE IF NOT EXISTS app", "USE app"]) each.query(sql);
  return patterns.map((pattern) => {
    for (const sql of SETUP) backends[0].query(sql);
    const [open, victims] = [SESSIONS.map(() => 0), []];
    const receive = (i, blocked?) => {
      const results = backends[i].receive(blocked);
      if (!Array.isArray(results)) return;
      open[i]--;
      if (results[0].error?.code === 1213) victims.push(i);
    };
    const send = (i, sql) => {
      backends[i].send([command(COMMAND.query, sql)]);
      open[i]++;
    };
    for (const [i, sql] of stepsOf(pattern)) {
      send(i, sql);
      receive(i, () => daemon.waitOf(backends[i]));
    }
    for (const i of SESSIONS) send(i, "COMMIT");
    for (const i of SESSIONS) while (open[i] > 0) receive(i);
    return victims.sort();
  });
}

async function simulatedVictims({ connect, sleep }: Stage, patterns: readonly Pattern[]): Promise<number[][]> {
  const clients = [await connect(), await connect(), await connect(), await connect()];
  const all = [];
  for (const pattern of patterns) {
    for (const sql of SETUP) await clients[0].ask(sql);
    const replies = [];
    for (const [i, sql] of [...stepsOf(pattern), ...SESSIONS.map((i) => [i, "COMMIT"] as const)]) {
      replies.push(clients[i].ask(sql).then((reply) => (reply === "error 1213" ? i : [])));
      await sleep(100);
    }
    all.push((await Promise.all(replies)).flat().sort());
  }
  return all;
}

describe.runIf(has("any-mysql"))("the installed MySQL", () => {
  test("has the deadlocks and victims that it has without Seedbed", async () => {
    const random = new Random("1", "patterns");
    const draws = [...Object.values(PATTERNS), PATTERNS["inserts of one key"], PATTERNS["inserts of one key"]];
    const patterns = Array.from({ length: sweep(3, 20) }, () => draws.map((draw) => draw(random))).flat();
    const shown = (all) =>
      patterns.map(({ steps, isExact }, i) => `${steps.join("; ")}: ${isExact ? `[${all[i]}]` : all[i].length}`);
    const expected = realVictims(patterns);
    expect(shown(await replayed((stage) => simulatedVictims(stage, patterns)))).toEqual(shown(expected));
    expect(expected.filter(({ length }) => length > 0).length).toBeGreaterThan(patterns.length / 3);
  });

  test("a wait is noticed after an error of a foreign key, and is listed as untested", async () => {
    const { result, leftOut } = await play(async ({ connect }) => {
      const [a, b] = [await connect(), await connect()];
      await a.ask(`${SETUP.join(";")}; BEGIN; ${bump(1)}`);
      return [await b.ask("INSERT INTO child VALUES (1, 9)"), await b.ask(bump(1))];
    });
    expect([result, leftOut]).toEqual([["error 1452", "error 1205"], [expect.stringContaining("deadlocks")]]);
  });

  test("knows named time zones", async () => {
    const script = async ({ connect }: Stage) => {
      const client = await connect();
      const hours = [
        ["2030-01-01", "Europe/Paris"],
        ["2030-07-01", "US/Eastern"],
        ["1975-01-01", "Asia/Tokyo"],
      ].map(([day, zone]) => `HOUR(CONVERT_TZ('${day} 12:00', 'UTC', '${zone}'))`);
      return [await client.ask(`SELECT ${hours}`), await client.ask("SET time_zone = 'UTC'")];
    };
    expect((await play(script)).result).toEqual(["13,8,21", "0"]);
  });

  test("a global setting without an effect is refused", async () => {
    const script = async ({ connect }: Stage) => (await connect()).ask("SET GLOBAL read_only = 1");
    expect((await play(script)).refusal).toContain("SET GLOBAL read_only");
  });
});
