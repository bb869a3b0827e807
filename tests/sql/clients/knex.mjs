// Knex: its version check, migrator, nested transactions and cancellation.
import assert from "node:assert/strict";
import knex from "knex";

const db = knex({ client: "pg", connection: process.argv[2] });
const library = {
  up: (db) =>
    db.schema
      .createTable("authors", (table) => {
        table.increments();
        table.string("name").notNullable().unique();
        table.timestamps(true, true);
      })
      .createTable("books", (table) => {
        table.bigIncrements();
        table.integer("author_id").references("authors.id").onDelete("CASCADE").index();
        table.decimal("price", 6, 2);
      })
      .alterTable("books", (table) => table.boolean("is_sold").notNullable().defaultTo(false)),
  down: (db) => db.schema.dropTable("books").dropTable("authors"),
};
const migrationSource = {
  getMigrations: async () => ["library"],
  getMigrationName: String,
  getMigration: () => library,
};
assert.deepEqual(await db.migrate.latest({ migrationSource }), [1, ["library"]]);
assert.deepEqual((await db.migrate.latest({ migrationSource }))[1], []);
assert.equal(await db.schema.hasTable("books"), true);

await db.transaction(async (trx) => {
  const [{ id }] = await trx("authors").insert({ name: "Ada" }).returning("id");
  await trx("books").insert([
    { author_id: id, price: 9.5 },
    { author_id: id, price: 20 },
  ]);
  await assert.rejects(
    trx.transaction((inner) => inner("books").insert({ author_id: 99 })),
    { code: "23503" },
  );
  const book = await trx("books").orderBy("price").first().forUpdate();
  await trx("books").where({ id: book.id }).increment("price", 1);
});
const totals = db("authors").leftJoin("books", "authors.id", "author_id").groupBy("name").select("name").sum("price");
assert.deepEqual(await totals, [{ name: "Ada", sum: "30.50" }]);
await assert.rejects(db.raw("select pg_sleep(600)").timeout(500, { cancel: true }), /Defined query timeout/);
assert.equal(await db("authors").delete(), 1);
assert.deepEqual(await db("books").count(), [{ count: "0" }]);
await db.migrate.rollback({ migrationSource });
assert.equal(await db.schema.hasTable("books"), false);
await db.destroy();
console.log("done");
