// One bug for each check that needs no invariant. With FIXED=1, the twin of each route runs instead.
const express = require("express");
const { Pool } = require("pg");

const isFixed = process.env.FIXED === "1";
const pool = new Pool({ connectionString: "postgres://shop@localhost/shop", max: 3 }).on("error", () => {});
pool.on("connect", (client) => client.on("error", () => {}));
const one = async (sql, ...values) => (await pool.query(sql, values)).rows[0];

async function transaction(work) {
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    await work(client);
    await client.query("COMMIT");
    client.release();
  } catch (error) {
    client.release(true);
    throw error;
  }
}

const app = express().use(express.json());

// as-if-serial: a check where a constraint belongs.
app.post("/signup", async (req, res) => {
  const { email } = req.body;
  if (await one("SELECT id FROM users WHERE email = $1", email)) return res.sendStatus(409);
  const token = require("node:crypto").randomUUID();
  const insert =
    "INSERT INTO users (email, token, guard) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING id, token";
  const user = await one(insert, email, token, isFixed ? email : null);
  res.status(user ? 201 : 409).json(user ?? {});
});

app.use(async (req, res, next) => {
  req.user = await one("SELECT * FROM users WHERE token = $1", req.headers.authorization?.slice(7) ?? "");
  if (req.user) next();
  else res.sendStatus(401);
});

// as-if-serial: a lost update.
app.post("/deposits", async (req, res) => {
  const { id, balance } = req.user;
  if (isFixed) await one("UPDATE users SET balance = balance + $2 WHERE id = $1", id, req.body.amount);
  else await one("UPDATE users SET balance = $2 WHERE id = $1", id, balance + req.body.amount);
  res.sendStatus(201);
});

// no-new-errors: the constraint is there, but nothing handles its violation.
app.post("/tags", async (req, res) => {
  const { name } = req.body;
  if (await one("SELECT 1 FROM tags WHERE name = $1", name)) return res.sendStatus(409);
  const tag = await one(`INSERT INTO tags VALUES ($1) ${isFixed ? "ON CONFLICT DO NOTHING" : ""} RETURNING name`, name);
  res.sendStatus(tag ? 201 : 409);
});

// all-or-nothing: two writes without a transaction.
app.post("/orders", async (req, res) => {
  const order = async (db) => {
    await db.query("UPDATE products SET stock = stock - 1 WHERE id = $1", [req.body.productId]);
    await db.query("INSERT INTO orders (user_id, product_id) VALUES ($1, $2)", [req.user.id, req.body.productId]);
  };
  await (isFixed ? transaction(order) : order(pool));
  res.sendStatus(201);
});

// safe-to-retry: a PUT that toggles.
app.put("/products/:id/star", async (req, res) => {
  await one(`UPDATE products SET is_starred = ${isFixed ? "true" : "NOT is_starred"} WHERE id = $1`, req.params.id);
  res.sendStatus(204);
});

// acknowledged-survives: the response does not wait for the write.
app.post("/reviews", async (req, res) => {
  const saved = one("INSERT INTO reviews (text) VALUES ($1)", req.body.text);
  if (isFixed) await saved;
  else saved.catch(console.error);
  res.sendStatus(201);
});

// releases-resources: BEGIN is outside of the try.
app.post("/coupons", async (req, res) => {
  const insert = (db) => db.query("INSERT INTO coupons (code) VALUES ($1)", [req.body.code]);
  if (isFixed) return transaction(insert).then(() => res.sendStatus(201));
  const client = await pool.connect();
  await client.query("BEGIN");
  try {
    await insert(client);
    await client.query("COMMIT");
  } catch (error) {
    await client.query("ROLLBACK");
    throw error;
  } finally {
    client.release();
  }
  res.sendStatus(201);
});

app.get("/orders", async (_req, res) => res.json((await pool.query("SELECT * FROM orders")).rows));
app.listen(3000);
