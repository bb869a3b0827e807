const express = require("express");
const db = require("knex")({ client: "pg", connection: "postgres://bank@localhost/bank" });

const app = express().use(express.json());
app.post("/accounts/:id/deposits", async (req, res) => {
  const account = { id: req.params.id };
  await db.transaction(async (trx) => {
    const { balance } = await trx("accounts").where(account).first();
    const updated = { balance: balance + req.body.amount };
    await trx("accounts").where(account).update(updated);
  });
  res.sendStatus(201);
});
app.listen(3000);
