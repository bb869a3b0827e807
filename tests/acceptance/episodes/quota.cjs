// Only one tag is allowed. The primary key stops a repeated request, but not a different one.
const express = require("express");
const { Pool } = require("pg");

const pool = new Pool({ connectionString: "postgres://shop@localhost/shop" }).on("error", () => {});

const app = express().use(express.json());
app.post("/tags", async (req, res) => {
  const { rows } = await pool.query("SELECT count(*) FROM tags");
  if (rows[0].count >= 1) return res.sendStatus(409);
  await pool.query("INSERT INTO tags VALUES ($1) ON CONFLICT DO NOTHING", [req.body.name]);
  res.sendStatus(201);
});
app.listen(3000);
