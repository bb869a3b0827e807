// drizzle-orm 0.45.2 keeps its client if BEGIN fails.
const express = require("express");
const { sql } = require("drizzle-orm");
const { drizzle } = require("drizzle-orm/node-postgres");
const { Pool } = require("pg");

const pool = new Pool({ connectionString: "postgres://shop@localhost/shop" }).on("error", () => {});
pool.on("connect", (client) => client.on("error", () => {}));
const db = drizzle(pool);

const app = express().use(express.json());
app.post("/reviews", async (req, res) => {
  await db.transaction((tx) => tx.execute(sql`INSERT INTO reviews (text) VALUES (${req.body.text})`));
  res.sendStatus(201);
});
app.listen(3000);
