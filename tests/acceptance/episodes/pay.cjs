// Unless FIXED is 1, a retry charges an order again, and a transfer has no transaction.
const express = require("express");
const Database = require("better-sqlite3");
const stripe = require("stripe")("sk_test_placeholder");

const isFixed = process.env.FIXED === "1";
const db = new Database("pay.db");
db.pragma("journal_mode = WAL");
const app = express().use(express.json());

app.put("/orders/:id/payment", async (req, res) => {
  const order = req.params.id;
  if (db.prepare("SELECT 1 FROM payments WHERE order_id = ?").get(order)) return res.sendStatus(200);
  const options = isFixed ? [{ idempotencyKey: `order-${order}` }] : [];
  const charge = await stripe.charges.create({ amount: 500, currency: "eur", metadata: { order } }, ...options);
  db.prepare("INSERT OR IGNORE INTO payments VALUES (?, ?)").run(order, charge.id);
  res.sendStatus(200);
});

function transfer() {
  db.prepare("UPDATE accounts SET balance = balance - 10 WHERE id = 1").run();
  db.prepare("UPDATE accounts SET balance = balance + 10 WHERE id = 2").run();
}

app.post("/transfers", (_, res) => {
  (isFixed ? db.transaction(transfer) : transfer)();
  res.sendStatus(201);
});

app.listen(3000);
