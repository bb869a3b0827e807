const db = require("knex")({ client: "pg", connection: process.env.DATABASE_URL });

async function up({ schema, table }) {
  await schema
    .createTable("accounts", (columns) => [columns.increments(), columns.integer("balance")])
    .createTable("done", (columns) => [columns.text("id"), columns.timestamps(true, true)]);
  await table("accounts").insert([{ balance: 100 }, { balance: 100 }]);
}

const migration = { up: (knex) => up({ schema: knex.schema, table: knex }), down: () => {} };
const migrationSource = {
  getMigrations: async () => ["1"],
  getMigrationName: String,
  getMigration: async () => migration,
};

exports.migrate = () => db.migrate.latest({ migrationSource });
exports.work = (id, from, to) =>
  db.transaction(async (trx) => {
    await trx("accounts").where({ id: from }).decrement("balance").timeout(1000, { cancel: true });
    await trx("accounts").where({ id: to }).increment("balance").timeout(1000, { cancel: true });
    await trx("done").insert({ id });
  });
