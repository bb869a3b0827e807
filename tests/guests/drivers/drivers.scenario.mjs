/** A service on each database library, with the installed Postgres. No acknowledged request may be lost or half done. */
import assert from "node:assert";
import { application } from "seedbed/services";

const BALANCED = { name: "balanced", sql: "SELECT sum(balance) FROM accounts HAVING sum(balance) <> 200" };

/** `jobs`: the query for the ids that wait in its queue, if it has one. */
function on(library, jobs) {
  const isKept = ({ rows, acknowledged }) =>
    assert.deepEqual(
      acknowledged.filter(({ value }) => !rows.some(({ id }) => id === value)),
      [],
    );
  return application({
    name: library,
    hosts: {
      db: { server: "postgres", engine: "installed" },
      api: { entry: "./service.cjs", argv: [library], port: 3000, env: { DATABASE_URL: "postgres://app@db/shop" } },
    },
    setup: [{ entry: "./service.cjs", argv: [library, "migrate"] }],
    requests: { "POST /work/$id": {} },
    operations: 30,
    timeouts: ["3s"],
    mustWrite: true,
    invariants: [
      { name: "kept", sql: `SELECT id FROM done${jobs === undefined ? "" : ` UNION ${jobs}`}`, holds: isKept },
      ...(jobs === undefined ? [BALANCED] : []),
    ],
  });
}

export const sequelize = on("sequelize");
export const typeorm = on("typeorm");
export const knex = on("knex");
export const drizzle = on("drizzle");
export const postgres = on("postgres");
export const pgBoss = on("pg-boss", "SELECT data->>'id' FROM pgboss.job WHERE state < 'completed'");
export const graphile = on("graphile-worker", "SELECT payload->>'id' FROM graphile_worker._private_jobs");
