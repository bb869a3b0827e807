/**
 * The queue workload for SQL: a job queue built on SKIP LOCKED. A worker takes jobs and records their results in one
 * transaction, so each job must be done only once.
 */
import type { Outcome } from "../../run/scenario.ts";
import { type Contents, numbersOf, repeats, type Schema } from "./audit.ts";
import type { Row } from "./driver.ts";
import type { Transaction } from "./transaction.ts";
import type { Workload } from "./workload.ts";

type Job = { readonly entry: number; readonly priority: number };
/** One way to take jobs from the queue in SQL. Returns a row with the payload of each job taken. */
type Style = (transaction: Transaction, worker: number) => Promise<readonly Row[]>;

const LOCK_NOT_AVAILABLE = "55P03";
const SKIPPED = "sql: SKIP LOCKED passes over a job";
const READY = "FROM jobs WHERE worker IS NULL ORDER BY priority, id";

const waitingOf = (jobs: readonly Row[]): Row[] => jobs.filter(({ worker }) => worker === null);

function problems({ jobs, results }: Contents): string[] {
  const hasResult = ({ payload, worker }: Row): boolean =>
    worker === null || results!.some((result) => result["payload"] === payload && result["worker"] === worker);
  return [
    ...repeats("The job", numbersOf([...waitingOf(jobs!), ...results!], "payload")),
    ...jobs!.filter((job) => !hasResult(job)).map(({ payload }) => `The job ${payload} is taken, but has no result.`),
  ];
}

const SCHEMA: Schema = {
  tables: [
    {
      name: "jobs",
      columns: "id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, payload int NOT NULL, priority int, worker int",
      indexes: ["(priority, id) WHERE worker IS NULL", "(worker)", "(payload)"],
      lookups: ["priority >= 0 AND worker IS NULL", "worker > 0", "payload > 0"],
    },
    { name: "results", columns: "payload int, worker int", indexes: ["(payload)"], lookups: ["payload > 0"] },
  ],
  setUp: ["CREATE INDEX jobs_0 ON jobs (priority, id) WHERE worker IS NULL"],
  probe: "UPDATE jobs SET priority = priority",
  problems,
  entries: ({ jobs, results }) => [
    ...numbersOf([...waitingOf(jobs!), ...results!], "payload"),
    ...numbersOf(results!, "worker"),
  ],
};

const selectThenMark: Style = async (transaction, worker) => {
  const { random, host } = transaction;
  const waiting = random.pick([" SKIP LOCKED", " SKIP LOCKED", " NOWAIT", ""]);
  const [first] = await transaction.rows(`SELECT id ${READY} LIMIT 1`);
  const jobs = await transaction.rows(
    `SELECT id, payload ${READY} LIMIT $1 FOR UPDATE${waiting}`,
    random.between(1, 2),
  );
  // Above read committed both queries read the same snapshot, so a different first job means that SKIP LOCKED skipped a
  // row.
  if (transaction.level !== "read-committed" && first?.["id"] !== jobs[0]?.["id"]) host.reachable(SKIPPED);
  await transaction.pause();
  for (const { id } of jobs) await transaction.change("UPDATE jobs SET worker = $2 WHERE id = $1", id!, worker);
  return jobs;
};

const updateFromWith: Style = (transaction, worker) => {
  const next = `WITH next AS (SELECT id ${READY} LIMIT 2 FOR UPDATE SKIP LOCKED)`;
  return transaction.rows(
    `${next} UPDATE jobs SET worker = $1 FROM next WHERE jobs.id = next.id RETURNING payload`,
    worker,
  );
};

const deleteBySubquery: Style = (transaction) =>
  transaction.rows(`DELETE FROM jobs WHERE id = (SELECT id ${READY} LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING payload`);

async function take(transaction: Transaction, worker: number): Promise<Outcome> {
  const style = transaction.random.pick([selectThenMark, selectThenMark, updateFromWith, deleteBySubquery]);
  // Sometimes take jobs and roll back to a savepoint. The rollback must make those jobs available to other workers
  // again.
  if (transaction.random.chance(150_000)) await transaction.runAndRollBack(() => style(transaction, worker));
  const jobs = await style(transaction, worker);
  await transaction.pause();
  for (const { payload } of jobs) await transaction.change("INSERT INTO results VALUES ($1, $2)", payload!, worker);
  return jobs.length === 0 ? { type: "fail", error: "no job" } : { type: "ok" };
}

export const QUEUE: Workload = {
  schema: () => SCHEMA,
  operations:
    (random, { settings }) =>
    (entry) => {
      const f = random.pick(["enqueue", "enqueue", "enqueue", "enqueue", "take", "take", "take", "take", "purge"]);
      return {
        f,
        value: f === "purge" ? null : f === "take" ? { entry } : { entry, priority: random.below(settings.keys) },
      };
    },
  perform: ({ f, value }, session, { host }) => {
    if (f === "take")
      return session.run({ expects: [LOCK_NOT_AVAILABLE] }, (transaction) => take(transaction, (value as Job).entry));
    return session.run({ isImplicit: host.random.chance(700_000) }, async (transaction) => {
      const job = value as Job;
      if (f === "purge") await transaction.change("DELETE FROM jobs WHERE worker > 0");
      else await transaction.change("INSERT INTO jobs (payload, priority) VALUES ($1, $2)", job.entry, job.priority);
      return { type: "ok" };
    });
  },
  reads: () => [],
  checks: [],
  paths: [SKIPPED],
};
