// Races that need a state which no plain flow has. With FIXED, each request first locks one common row.
// PARTS selects groups of routes.
const { randomUUID } = require("node:crypto");
const express = require("express");

const { FIXED, PARTS = "" } = process.env;
const pool = new (require("pg").Pool)({ host: "db", user: "app" }).on("error", () => {});
const app = express().use(express.json());
const refuse = (status, message) => {
  throw Object.assign(new Error(message), { status });
};
const int = (value, name) => (Number.isInteger(value) && value > 0 ? value : refuse(400, `${name} must be an integer`));
const text = (value, name) => (typeof value === "string" ? value : refuse(400, `${name} is required`));

function post(part, path, work) {
  if (part !== "" && !PARTS.includes(part)) return;
  app.post(path, async (req, res) => {
    const db = (await pool.connect()).removeAllListeners("error").on("error", () => {});
    const one = async (sql, ...values) => (await db.query(sql, values)).rows[0];
    try {
      await one("BEGIN");
      if (FIXED) await one("SELECT id FROM mutex FOR UPDATE");
      const me = await one("SELECT * FROM users WHERE token = $1", req.headers.authorization?.slice(7));
      if (!me && !path.startsWith("/auth")) refuse(401, "Unauthorized");
      const result = await work({ one, me, id: req.params.id, body: req.body ?? {} });
      await one("COMMIT");
      db.release();
      res.status(result?.error ? 401 : 200).json(result ?? {});
    } catch (error) {
      db.release(await one("ROLLBACK").catch(() => true));
      res.status(error.status ?? (error.code === "23505" ? 409 : 500)).json({ error: error.message });
    }
  });
}

post("", "/auth/register", ({ one, body }) => {
  const values = [text(body.email, "email"), text(body.password, "password"), randomUUID()];
  return one("INSERT INTO users (email, password, token) VALUES ($1, $2, $3) RETURNING id, token", ...values);
});
post("attempts", "/auth/login", async ({ one, body }) => {
  const user = (await one("SELECT * FROM users WHERE email = $1", body.email)) ?? refuse(401, "Unknown");
  if (user.failures >= 3) refuse(429, "Locked");
  if (user.password === body.password) return { token: user.token };
  return one("UPDATE users SET failures = failures + 1 WHERE id = $1 RETURNING 'Wrong' AS error", user.id);
});

post("funds", "/deposits", ({ one, me, body }) =>
  one("UPDATE users SET coins = coins + $2 WHERE id = $1", me.id, int(body.amount, "amount")),
);
post("funds", "/purchases", ({ one, me }) => {
  if (me.coins < 250) refuse(402, "Insufficient funds");
  return one("UPDATE users SET coins = coins - 250 WHERE id = $1", me.id);
});

post("", "/teams", async ({ one, me, body }) => {
  const { count } = await one("SELECT count(*) FROM teams WHERE founder = $1", me.id);
  if (PARTS.includes("quota") && count >= 5) refuse(403, "Upgrade your plan");
  const team = await one(
    "INSERT INTO teams (founder, seats) VALUES ($1, $2) RETURNING id",
    me.id,
    int(body.seats, "seats"),
  );
  await one("INSERT INTO members VALUES ($1, $2, 'owner')", team.id, me.id);
  return team;
});
post("seats", "/teams/:id/join", async ({ one, me, id }) => {
  const { seats } = (await one("SELECT seats FROM teams WHERE id = $1", id)) ?? refuse(404, "No team");
  if ((await one("SELECT count(*) FROM members WHERE team = $1", id)).count >= seats) refuse(409, "Sold out");
  return one("INSERT INTO members VALUES ($1, $2, 'guest')", id, me.id);
});
post("owners", "/teams/:id/members", ({ one, id, body }) => {
  if (!["guest", "owner"].includes(body.role)) refuse(400, "role must be one of: guest, owner");
  return one("INSERT INTO members VALUES ($1, $2, $3)", id, int(body.userId, "userId"), body.role);
});
post("owners", "/teams/:id/leave", async ({ one, me, id }) => {
  const heir = await one("SELECT 1 FROM members WHERE team = $1 AND person <> $2 AND role = 'owner'", id, me.id);
  return heir ? one("DELETE FROM members WHERE team = $1 AND person = $2", id, me.id) : refuse(409, "Last owner");
});
post("cycle", "/teams/:id/move", async ({ one, me, id, body }) => {
  const parent = await one("SELECT * FROM teams WHERE id = $1 AND founder = $2", int(body.parentId, "parentId"), me.id);
  if (!parent || [parent.id, parent.parent].includes(Number(id))) refuse(409, "Cycle");
  return one("UPDATE teams SET parent = $2 WHERE id = $1", id, parent.id);
});
for (const state of ["approve", "reject"])
  post("machine", `/teams/:id/${state}`, async ({ one, id }) => {
    if (!(await one("SELECT 1 FROM teams WHERE id = $1 AND state IS NULL", id))) refuse(409, "Decided");
    return one("UPDATE teams SET state = $2 WHERE id = $1", id, state);
  });

post("tags", "/articles", async ({ one, body }) => {
  if (!(await one("INSERT INTO articles VALUES ($1) ON CONFLICT DO NOTHING RETURNING 1", body.slug))) refuse(409, "Taken");
  for (const tag of body.tags)
    if (!(await one("SELECT 1 FROM tags WHERE name = $1", tag))) await one("INSERT INTO tags VALUES ($1)", tag);
});
post("votes", "/votes", async ({ one, me, body }) => {
  if (await one("INSERT INTO votes VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING 1", me.id, body.up)) return;
  if ((await one("SELECT up FROM votes WHERE person = $1", me.id)).up === body.up) return;
  await one("UPDATE votes SET up = $2, changes = changes + 1 WHERE person = $1", me.id, body.up);
});
post("chores", "/chores", async ({ one }) => {
  const add = () => one("INSERT INTO chores (done) VALUES (false) RETURNING id");
  return [await add(), await add(), await add()];
});
post("chores", "/chores/finish", async ({ one, me, body }) => {
  await one("UPDATE chores SET done = true WHERE id = $1", body.id);
  if (!(await one("SELECT 1 FROM chores WHERE NOT done"))) await one("UPDATE users SET coins = 9 WHERE id = $1", me.id);
});

pool
  .query(`
    CREATE TABLE IF NOT EXISTS mutex (id int PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS users (id serial PRIMARY KEY, email text UNIQUE, password text, token text,
      failures int DEFAULT 0, coins int DEFAULT 0);
    CREATE TABLE IF NOT EXISTS teams (id serial PRIMARY KEY, founder int, seats int, parent int, state text);
    CREATE TABLE IF NOT EXISTS members (team int, person int, role text, PRIMARY KEY (team, person));
    CREATE TABLE IF NOT EXISTS articles (slug text PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS tags (name text);
    CREATE TABLE IF NOT EXISTS votes (person int PRIMARY KEY, up boolean, changes int DEFAULT 0);
    CREATE TABLE IF NOT EXISTS chores (id serial PRIMARY KEY, done boolean);
    INSERT INTO mutex VALUES (1) ON CONFLICT DO NOTHING`)
  .then(() => app.listen(80));
