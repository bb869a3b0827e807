const { eq, sql } = require("drizzle-orm");
const { drizzle } = require("drizzle-orm/node-postgres");
const { migrate } = require("drizzle-orm/node-postgres/migrator");
const { integer, pgTable, text } = require("drizzle-orm/pg-core");

const db = drizzle(process.env.DATABASE_URL);
db.$client.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));
const accounts = pgTable("accounts", { id: integer(), balance: integer() });
const done = pgTable("done", { id: text() });

exports.migrate = () => migrate(db, { migrationsFolder: `${__dirname}/drizzle` });
exports.work = (id, from, to) =>
  db.transaction(async (tx) => {
    await tx.update(accounts).set({ balance: sql`balance - 1` }).where(eq(accounts.id, from));
    await tx.update(accounts).set({ balance: sql`balance + 1` }).where(eq(accounts.id, to));
    await tx.insert(done).values({ id });
  });
