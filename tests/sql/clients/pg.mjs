// node-postgres: a pool, named statements, binary results, savepoints and error fields.
import assert from "node:assert/strict";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.argv[2], statement_timeout: 60_000 });
await pool.query(`create table notes (
  id serial primary key, title text not null unique, tags jsonb, data bytea, at timestamptz not null default now())`);
const insert = { name: "insert", text: "insert into notes (title, tags, data) values ($1, $2, $3) returning *" };
const [note] = (await pool.query(insert, ["first", { a: [1] }, Buffer.of(0, 255)])).rows;
assert.deepEqual(
  { ...note, at: note.at instanceof Date },
  { id: 1, title: "first", tags: { a: [1] }, data: Buffer.of(0, 255), at: true },
);

const [client, other] = [await pool.connect(), await pool.connect()];
const titles = async (reader) =>
  (await reader.query("select title from notes order by id")).rows.map((row) => row.title);
await client.query("begin");
await client.query(insert, ["second", null, null]);
await client.query("savepoint duplicate");
await assert.rejects(client.query(insert, ["first", null, null]), { code: "23505", constraint: "notes_title_key" });
await client.query("rollback to duplicate");
assert.equal((await client.query("update notes set title = upper(title) where id = any($1)", [[1, 9]])).rowCount, 1);
assert.deepEqual(await titles(other), ["first"]);
await client.query("commit");
assert.deepEqual(await titles(other), ["FIRST", "second"]);

await assert.rejects(client.query("select 'é' frm notes"), { code: "42601", position: "16" });
await assert.rejects(client.query("select 'é', titel from notes"), { code: "42703", position: "13" });
await assert.rejects(client.query(insert, [null, null, null]), { code: "23502", schema: "public", table: "notes" });
// Postgres.js 3 and JDBC prepare a statement again only after an error with one of these routines.
await client.query("alter table notes add column extra int");
await assert.rejects(client.query(insert, ["third", null, null]), { code: "0A000", routine: "RevalidateCachedQuery" });
await client.query("deallocate all");
await assert.rejects(client.query(insert, ["third", null, null]), { code: "26000", routine: "FetchPreparedStatement" });
await assert.rejects(client.query("update notes set extra = title"), {
  code: "42804",
  routine: "transformAssignedExpr",
});
const binary = await client.query({ text: "select id from notes where title = $1", values: ["FIRST"], binary: true });
assert.deepEqual(binary.rows, [{ id: 1 }]);
assert.equal((await client.query("delete from notes")).rowCount, 2);
client.release();
other.release();
await pool.end();
console.log("done");
