/** The witness of each bug of the SQL layer: statements of two sessions on one node, and a query that must find nothing. */
import type { Host } from "../../../sim/host.ts";
import { loadParser } from "../../../systems/sql/node/parser.ts";
import { Stage } from "../../../systems/transactions/stage.fixture.ts";
import { type Case, expectStep, load, type Verdict } from "../../witness.fixture.ts";

type Engine = typeof import("../../../runtime/engine/engine.ts");
type Simulator = typeof import("../../../sim/control.ts");
type Sql = typeof import("../../../systems/sql/index.ts");
type Store = typeof import("../../../systems/transactions/index.ts");
type Failures = typeof import("../../../systems/sql/session/failures.ts");

/** A step does not wait for a blocked statement, and the later steps of its session queue behind it. */
type Step = readonly [session: "a" | "b", sql: string];

const STEP_US = 300_000;
const TABLE = "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)";
const BEGIN_SNAPSHOT = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1";
const LOAD = "INSERT INTO t SELECT n, 1 FROM generate_series(2, 200) AS n";
const ENGINE = { unsavedBytes: 1, prefetchKeysMin: 2, lsm: { memtableBytes: 1_024 } };
/** As a step, it cuts the power after the next part of a commit. */
const CRASH = "SELECT 'crash'";
const DISAGREES = "SELECT 1 WHERE seedbed_check_indexes() <> ''";

const inA = (...statements: string[]): Step[] => statements.map((sql) => ["a", sql]);

/** `query` runs last, in session a, and returns rows if `breaks` is violated. The steps may fail only with `codes`. */
function scripted(breaks: string, steps: readonly Step[], query: string, codes: readonly string[] = []): Case {
  const witness = async (root: string): Promise<Verdict> => {
    const { sqlEngine } = await load<Sql>(root, "systems/sql/index.ts");
    const { startEmbeddedStore } = await load<Store>(root, "systems/transactions/index.ts");
    // The store recognizes the simulator's errors by their classes.
    const { Control } = await load<Simulator>(root, "sim/control.ts");
    const { withNodeEngine } = await load<Engine>(root, "runtime/engine/engine.ts");
    const parse = await loadParser();
    const errors: { readonly code: string }[] = [];
    let found: number | null = null;
    let isArmed = false;
    const program = async (host: Host, crash: () => void): Promise<void> => {
      const mark = (name: string): void => void (isArmed && name === "txn.part-written" && crash());
      const { db } = await startEmbeddedStore(
        { ...host, mark },
        { encoding: "latin1", requestBytesMax: 1_000 },
        ENGINE,
      );
      const engine = sqlEngine(host, db, { parse });
      const sessions = { a: engine.connect(), b: engine.connect() };
      for (const [session, sql] of isArmed ? [] : [["a", TABLE] as const, ...steps]) {
        isArmed ||= sql === CRASH;
        sessions[session].query(sql).catch((error) => errors.push(error));
        await host.timers.sleep(STEP_US);
      }
      found = (await sessions.a.query(query)).rows.length;
    };
    await withNodeEngine({}, async (engine) => {
      const control = new Control({ seed: "witness", engine });
      const restart = (): void => {
        control.powerLoss("n");
        control.boot("n", false);
      };
      control.addHost({ name: "n", program: (host) => program(host, () => control.after(0, restart)) });
      control.boot("n", true);
      await control.run((steps.length + 10) * STEP_US);
    });
    const stray = errors.filter(({ code }) => !codes.includes(code));
    expectStep(found !== null && stray.length === 0, `every statement (${stray})`);
    return { violated: found === 0 ? [] : [breaks], told: `${query} returned ${found} rows` };
  };
  return { witness, breaks: [breaks] };
}

async function reportOfAmbiguity(root: string): Promise<Verdict> {
  const { sqlErrorOf } = await load<Failures>(root, "systems/sql/session/failures.ts");
  const { AmbiguousCommitError } = await load<Store>(root, "systems/transactions/index.ts");
  const code = sqlErrorOf(new AmbiguousCommitError())?.code;
  return { violated: code === "40003" ? [] : ["ledger"], told: `an ambiguous commit was reported as ${code}` };
}

async function commitAfterLoss(root: string): Promise<Verdict> {
  const value = await new Stage(await load<Store>(root, "systems/transactions/index.ts")).play(async (stage) => {
    const db = stage.client();
    const first = db.session({ recoversLocks: true }).begin({ isolation: "read-committed" });
    await first.lock(["a"], "update");
    stage.moveLease("a", "n2");
    await db.run((txn) => txn.put("a", "second"));
    first.put("a", "first");
    await first.commit().catch(() => {});
    return db.run((txn) => txn.get("a"));
  });
  return { violated: value === "second" ? [] : ["invariants-hold"], told: `the ${value} write remained` };
}

export const CASES: { readonly [id: string]: Case } = {
  "SQL-1": scripted(
    "invariants-hold",
    [
      ["a", "CREATE UNIQUE INDEX ON t (v)"],
      ["a", "BEGIN; INSERT INTO t VALUES (2, 2)"],
      ["b", "INSERT INTO t VALUES (3, 2)"],
      ["a", "COMMIT"],
    ],
    "SELECT v FROM t GROUP BY v HAVING count(*) > 1",
    ["23505"],
  ),
  "SQL-2": scripted(
    "indexes-agree",
    [
      ["a", "BEGIN; UPDATE t SET v = 2"],
      ["b", "BEGIN; CREATE INDEX ON t (v)"],
      ["a", "COMMIT"],
      ["b", "COMMIT"],
    ],
    DISAGREES,
  ),
  "SQL-3": scripted(
    "invariants-hold",
    [
      ["a", "CREATE TABLE child (parent int REFERENCES t ON DELETE CASCADE)"],
      ["a", "BEGIN; INSERT INTO child VALUES (1)"],
      ["b", "DELETE FROM t"],
      ["a", "COMMIT"],
    ],
    "SELECT * FROM child",
  ),
  "SQL-4": scripted(
    "linearizable",
    [
      ["b", BEGIN_SNAPSHOT],
      ["a", "DELETE FROM t"],
      ["b", "UPDATE t SET v = 2; COMMIT"],
    ],
    "SELECT * FROM t",
    ["40001"],
  ),
  "SQL-5": scripted(
    "indexes-agree",
    [
      ["a", "UPDATE t SET v = v + 1"],
      ["b", "CREATE INDEX ON t (v)"],
      ["a", "UPDATE t SET v = v + 1"],
    ],
    DISAGREES,
  ),
  "SQL-6": { witness: reportOfAmbiguity, breaks: ["ledger"] },
  "SQL-7": scripted(
    "invariants-hold",
    [
      ["a", "BEGIN; UPDATE t SET v = 2"],
      ["b", "INSERT INTO t SELECT 2, v FROM t WHERE v = 1 FOR UPDATE"],
      ["a", "COMMIT"],
    ],
    "SELECT * FROM t WHERE id = 2",
  ),
  "SQL-8": scripted(
    "indexes-agree",
    [
      ["a", BEGIN_SNAPSHOT],
      ["b", "CREATE INDEX ON t (v)"],
    ],
    "SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM t WHERE v = 1)",
  ),
  "SQL-9": scripted(
    "snapshots-see-no-later-commit",
    [
      ["b", "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM t"],
      ["a", BEGIN_SNAPSHOT],
      ["b", "INSERT INTO t VALUES (2, 2); COMMIT"],
    ],
    "SELECT * FROM t WHERE id = 2",
  ),
  "SQL-10": scripted("invariants-hold", inA(CRASH, LOAD), "SELECT * FROM t WHERE id > 1"),
  "SQL-11": scripted(
    "invariants-hold",
    [
      ["a", LOAD],
      ["b", BEGIN_SNAPSHOT],
      ["a", "UPDATE t SET v = 5"],
      ["b", "UPDATE t SET v = v + 1; COMMIT"],
    ],
    "SELECT * FROM t WHERE v = 2",
    ["40001"],
  ),
  "SQL-12": scripted(
    "ranges-invariant",
    inA(LOAD, "UPDATE t SET v = 2 WHERE id <= 3"),
    "SELECT * FROM t WHERE id = 1 AND v = 1",
  ),
  "SQL-13": scripted(
    "ranges-invariant",
    inA(LOAD, "DELETE FROM t WHERE id % 50 = 5"),
    "SELECT * FROM t WHERE id % 50 = 5",
  ),
  "SQL-14": { witness: commitAfterLoss, breaks: ["invariants-hold"] },
  "SQL-15": scripted(
    "ranges-invariant",
    inA(
      "INSERT INTO t SELECT n, 1 FROM generate_series(2, 6) AS n",
      "SELECT * FROM t FOR UPDATE",
      "UPDATE t SET v = 2 WHERE id = 4",
      "INSERT INTO t SELECT id + 10, v FROM t FOR UPDATE",
    ),
    "SELECT * FROM t WHERE id = 14 AND v = 1",
  ),
};
