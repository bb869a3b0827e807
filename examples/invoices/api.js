const express = require("express");
const { Queue } = require("bullmq");

const queue = new Queue("invoices", { connection: { host: "localhost" } }).on("error", console.error);
const app = express().use(express.json());
app.post("/invoices", async (req, res) => {
  await queue.add("issue", { order: req.body.order }, { jobId: `order-${req.body.order}`, attempts: 5 });
  res.sendStatus(202);
});
app.listen(3000);
