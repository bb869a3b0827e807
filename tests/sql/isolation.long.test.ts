/**
 * Concurrent sessions on `seedbed serve sql` and on Debian's Postgres. SEEDBED_SQL_INTERLEAVINGS sets the number of
 * random ones at each level.
 */
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { install } from "../guests/install.fixture.ts";
import { Driver, type Event, linesOf, REUSED_KEY, type Script } from "./interleavings/driver.fixture.ts";
import { ANOMALIES, LEDGER, Run } from "./interleavings/hermitage.fixture.ts";
import { drawSteps } from "./interleavings/random.fixture.ts";
import { FAMILY, OPERATIONS, SCRIPTS } from "./interleavings/scripts.fixture.ts";
import { runSimulated } from "./interleavings/simulated.fixture.ts";
import { startPostgres } from "./postgres.fixture.ts";
import { startSql } from "./server.fixture.ts";
import { sweep } from "../sweep.ts";

const LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"];
const INTERLEAVINGS = Number(process.env["SEEDBED_SQL_INTERLEAVINGS"] ?? sweep(10, 30));

const stops: (() => Promise<unknown>)[] = [];
let postgres: Driver;
let seedbed: Driver;

beforeAll(async () => {
  install("tests/sql");
  const reference = await startPostgres({
    enable_seqscan: "off",
    enable_bitmapscan: "off",
    jit: "off",
    autovacuum: "off",
  });
  stops.push(reference.stop);
  const server = await startSql({ main: inject("compiledMain") });
  stops.push(server.stop);
  postgres = await Driver.connect("postgres", reference.url);
  seedbed = await Driver.connect("seedbed", server.url);
  stops.push(() => Promise.all([postgres.close(), seedbed.close()]));
});

afterAll(async () => {
  for (const stop of stops.reverse()) await stop();
});

function begin(level: string, steps: readonly string[]): string[] {
  return [...new Set(steps.map((step) => `${step[0]} BEGIN ISOLATION LEVEL ${level}`))];
}

/** Afterwards every session commits, and the tables are read. */
async function compare(level: string, steps: readonly string[], options: Partial<Script> = {}): Promise<string[]> {
  const commits = new Set(steps.map((step) => `${step[0]} COMMIT`));
  const reads = ["1 SELECT * FROM t ORDER BY id", "1 SELECT * FROM child ORDER BY id"];
  const script = { setup: FAMILY, steps: [...begin(level, steps), ...steps, ...commits, ...reads], ...options };
  const expected = await postgres.run(script);
  const actual = await seedbed.run(script, expected);
  const reuse = level === "REPEATABLE READ" ? actual.find(({ outcome }) => outcome === REUSED_KEY) : undefined;
  const isCompared = ({ turn }: Event) => turn < (reuse?.turn ?? Infinity);
  expect.soft(linesOf(actual.filter(isCompared))).toEqual(linesOf(expected.filter(isCompared)));
  return expected.map(({ outcome }) => outcome);
}

test("both servers prevent and allow the same anomalies of the Hermitage catalogue", async () => {
  const tables: Record<string, string[]>[] = [{}, {}];
  for (const [name, { steps, occurred }] of Object.entries(ANOMALIES)) {
    for (const level of LEVELS) {
      const script = { setup: LEDGER, steps: [...begin(level, steps), ...steps] };
      const reference = await postgres.run(script);
      for (const [at, events] of [reference, await seedbed.run(script, reference)].entries()) {
        // Only a serialization failure may prevent an anomaly.
        const failures = events.filter(({ outcome }) => /^[0-9A-Z]{5}\b/.test(outcome) && outcome !== "BEGIN");
        expect(failures.filter(({ outcome }) => !["40001", "25P02"].includes(outcome))).toEqual([]);
        (tables[at]![name] ??= []).push(occurred(new Run(events)) ? "allowed" : "prevented");
      }
    }
  }
  // READ COMMITTED, REPEATABLE READ, SERIALIZABLE
  const expected = {
    "G0 write cycle": ["prevented", "prevented", "prevented"],
    "G1a aborted read": ["prevented", "prevented", "prevented"],
    "G1b intermediate read": ["prevented", "prevented", "prevented"],
    "G1c circular information flow": ["prevented", "prevented", "prevented"],
    "OTV observed transaction vanishes": ["prevented", "prevented", "prevented"],
    "PMP predicate-many-preceders": ["allowed", "prevented", "prevented"],
    "PMP with a write predicate": ["allowed", "prevented", "prevented"],
    "P4 lost update": ["allowed", "prevented", "prevented"],
    "G-single read skew": ["allowed", "prevented", "prevented"],
    "G-single with a predicate": ["allowed", "prevented", "prevented"],
    "G-single with a write predicate": ["allowed", "prevented", "prevented"],
    "G2-item write skew": ["allowed", "allowed", "prevented"],
    "G2 anti-dependency cycle": ["allowed", "allowed", "prevented"],
    "G2 read-only anomaly": ["allowed", "allowed", "prevented"],
  };
  expect({ postgres: tables[0], seedbed: tables[1] }).toEqual({ postgres: expected, seedbed: expected });
});

test("through the simulation, every step of the Hermitage cases is as on the server directly", async () => {
  const scripts = Object.values(ANOMALIES).flatMap(({ steps }) =>
    LEVELS.map((level) => ({ setup: LEDGER, steps: [...begin(level, steps), ...steps] })),
  );
  const direct = [];
  for (const script of scripts) direct.push(linesOf(await postgres.run(script)));
  expect((await runSimulated(scripts)).map(linesOf)).toEqual(direct);
});

test("a serializable transaction that finds a key free and then taken must retry", async () => {
  const look = "SELECT * FROM t WHERE id = 4";
  const steps = [`1 ${look}`, `2 ${look}`, "1 INSERT INTO t VALUES (4)", "2 INSERT INTO t VALUES (4)", "1 COMMIT"];
  expect(await compare("SERIALIZABLE", steps)).toContain("40001");
});

describe.each(LEVELS.slice(0, 2))("at %s, every step is as on Postgres", (level) => {
  test.each(Object.entries(SCRIPTS))("%s", async (_name, text) => {
    const outcomes = await compare(level, text.split(/\s+\|\s+/));
    expect(outcomes).not.toContain("42601");
  });

  test.each(OPERATIONS)("any operation after %s", async (first) => {
    for (const second of OPERATIONS) await compare(level, [`1 ${first}`, `2 ${second}`]);
  });

  test("in random interleavings", { timeout: 3_600_000 }, async () => {
    const outcomes: string[] = [];
    for (let seed = 0; seed < INTERLEAVINGS; seed++) {
      outcomes.push(...(await compare(level, drawSteps(new Random(`${seed}`, level)), { endsAtRace: true })));
    }
    expect(outcomes).toContain("waits");
  });
});
