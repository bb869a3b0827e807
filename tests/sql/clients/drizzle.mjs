// Drizzle: its migrator, a join and nested transactions.
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { eq, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { migrate } from "drizzle-orm/node-postgres/migrator";
import { integer, pgTable, serial, text, timestamp, uuid } from "drizzle-orm/pg-core";

const teams = pgTable("teams", { id: serial().primaryKey(), name: text().notNull() });
const players = pgTable("players", {
  id: uuid().primaryKey().defaultRandom(),
  team: integer().references(() => teams.id),
  goals: integer().notNull().default(0),
  joined: timestamp().defaultNow(),
});

// In the form that drizzle-kit generates.
const MIGRATION = `CREATE TABLE "teams" ("id" serial PRIMARY KEY NOT NULL, "name" text NOT NULL);
--> statement-breakpoint
CREATE TABLE "players" ("id" uuid PRIMARY KEY DEFAULT gen_random_uuid() NOT NULL, "team" integer,
  "goals" integer DEFAULT 0 NOT NULL, "joined" timestamp DEFAULT now());
--> statement-breakpoint
ALTER TABLE "players" ADD CONSTRAINT "players_team_teams_id_fk" FOREIGN KEY ("team") REFERENCES "public"."teams"("id")
  ON DELETE no action ON UPDATE no action;
--> statement-breakpoint
CREATE INDEX "players_team" ON "players" USING btree ("team");`;
fs.mkdirSync("migrations/meta", { recursive: true });
fs.writeFileSync("migrations/first.sql", MIGRATION);
fs.writeFileSync("migrations/meta/_journal.json", JSON.stringify({ entries: [{ when: 1, tag: "first" }] }));

const db = drizzle(process.argv[2]);
for (let i = 0; i < 2; i++) await migrate(db, { migrationsFolder: "migrations" });
await db.transaction(
  async (tx) => {
    const [{ id }] = await tx.insert(teams).values({ name: "Reds" }).returning();
    await tx.insert(players).values([{ team: id }, { goals: 9 }]);
    const undone = tx.transaction(async (inner) => {
      await inner.delete(players);
      inner.rollback();
    });
    await assert.rejects(undone, /Rollback/);
    await tx
      .update(players)
      .set({ goals: sql`${players.goals} + 2` })
      .where(eq(players.team, id));
  },
  { isolationLevel: "repeatable read" },
);
const columns = { goals: players.goals, team: teams.name };
assert.deepEqual(
  await db.select(columns).from(players).leftJoin(teams, eq(players.team, teams.id)).orderBy(players.goals),
  [
    { goals: 2, team: "Reds" },
    { goals: 9, team: null },
  ],
);
assert.equal((await db.delete(players).returning()).filter(({ joined }) => joined instanceof Date).length, 2);
await db.$client.end();
console.log("done");
