// Kysely: its migrator, introspection and transactions.
import assert from "node:assert/strict";
import { Kysely, Migrator, PostgresDialect } from "kysely";
import pg from "pg";

const db = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool({ connectionString: process.argv[2] }) }) });
const pets = {
  up: (db) =>
    db.schema
      .createTable("pet")
      .addColumn("id", "serial", (column) => column.primaryKey())
      .addColumn("name", "varchar(20)", (column) => column.notNull().unique())
      .addColumn("age", "integer", (column) => column.defaultTo(0))
      .execute(),
  down: (db) => db.schema.dropTable("pet").execute(),
};
const migrator = new Migrator({ db, provider: { getMigrations: async () => ({ pets }) } });
const statuses = ({ error, results }) => assert.ifError(error) ?? results.map(({ status }) => status);
assert.deepEqual(statuses(await migrator.migrateToLatest()), ["Success"]);
assert.deepEqual(statuses(await migrator.migrateToLatest()), []);
const [id] = (await db.introspection.getTables()).find(({ name }) => name === "pet").columns;
assert.deepEqual([id.name, id.dataType, id.isAutoIncrementing], ["id", "int4", true]);

await db
  .transaction()
  .setIsolationLevel("serializable")
  .execute(async (trx) => {
    await trx
      .insertInto("pet")
      .values([{ name: "Rex" }, { name: "Tom", age: 3 }])
      .execute();
    await trx
      .insertInto("pet")
      .values({ name: "Rex", age: 5 })
      .onConflict((conflict) => conflict.column("name").doUpdateSet((eb) => ({ age: eb.ref("excluded.age") })))
      .execute();
  });
const undone = db.transaction().execute(async (trx) => {
  await trx.deleteFrom("pet").execute();
  throw new Error("undo");
});
await assert.rejects(undone, /undo/);
await db
  .updateTable("pet")
  .set((eb) => ({ age: eb("age", "+", 1) }))
  .where("name", "=", "Tom")
  .execute();
assert.deepEqual(await db.selectFrom("pet").select(["name", "age"]).orderBy("age", "desc").limit(5).execute(), [
  { name: "Rex", age: 5 },
  { name: "Tom", age: 4 },
]);
assert.equal((await db.deleteFrom("pet").where("id", "=", 1).executeTakeFirst()).numDeletedRows, 1n);
assert.deepEqual(statuses(await migrator.migrateDown()), ["Success"]);
await db.destroy();
console.log("done");
