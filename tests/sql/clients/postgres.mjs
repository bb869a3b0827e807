// Postgres.js: its look-up of array types, pipelining, savepoints, a cursor and a cancel request.
import assert from "node:assert/strict";
import postgres from "postgres";

const sql = postgres(process.argv[2], { max: 2 });
await sql`create table users (id bigint generated always as identity primary key, name text not null, scores int[])`;
await sql`insert into users ${sql([{ name: "Ada" }, { name: "Bob" }, { name: "Cy" }])}`;
await sql.begin(async (sql) => {
  await Promise.all([1, 2].map((id) => sql`update users set scores = ${[id, 7]} where id = ${id}`));
  const undone = sql.savepoint(async (sql) => {
    await sql`delete from users`;
    await sql`insert into users (name) values (${null})`;
  });
  await assert.rejects(undone, { code: "23502", column_name: "name" });
});
assert.deepEqual([...(await sql`select * from users where id = ${2}`)], [{ id: "2", name: "Bob", scores: [2, 7] }]);

const batches = [];
for await (const rows of sql`select name from users order by name`.cursor(2)) batches.push(rows.length);
assert.deepEqual(batches, [2, 1]);

const slow = sql`select pg_sleep(600)`.execute();
setTimeout(() => slow.cancel(), 500);
await assert.rejects(slow, { code: "57014" });
assert.equal((await sql`delete from users where name in ${sql(["Ada", "Cy"])}`).count, 2);
await sql.end();
console.log("done");
