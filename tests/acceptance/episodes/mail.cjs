// A worker of BullMQ 6.1.2 never resumes after a long outage of Redis.
const express = require("express");
const { Queue, Worker } = require("bullmq");

const options = { connection: { host: "localhost" } };
const queue = new Queue("mail", options).on("error", () => {});
new Worker("mail", async () => {}, options).on("error", () => {});

const app = express().use(express.json());
app.post("/mails", async (req, res) => {
  await queue.add("send", { to: req.body.to });
  res.sendStatus(202);
});
app.listen(3000);
