const express = require("express");
const db = require("knex")({ client: "pg", connection: "postgres://shop@localhost/shop" });

async function order(sql, { productId, quantity }) {
  const reserved = await sql("products").where({ id: productId }).decrement("stock", quantity);
  if (reserved) await sql("orders").insert({ product_id: productId, quantity });
  return reserved ? 201 : 404;
}

const app = express().use(express.json());
app.post("/orders", async (req, res) => {
  const { productId, quantity } = req.body;
  res.sendStatus(await order(db, { productId, quantity }));
});
db.migrate.latest().then(() => app.listen(3000));
