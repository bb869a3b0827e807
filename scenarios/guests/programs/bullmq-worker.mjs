// A BullMQ worker. It records each start of a job under the job's lock token, so that a resent command does not count
// twice.
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "bullmq";
import { connect } from "./bullmq-connection.mjs";

const connection = connect();
async function work(job, token) {
  await connection.hset("starts", `${job.id} ${token}`, job.data);
  await sleep(Math.random() * 100);
}

const timing = { lockDuration: 1_000, stalledInterval: 500, drainDelay: 1, runRetryDelay: 500 };
const maxStalledCount = Number(process.env.STALLS_MAX);
const worker = new Worker("jobs", work, { connection, concurrency: 3, maxStalledCount, ...timing });
worker.on("error", (error) => console.log(error.message));
process.on("SIGTERM", () => worker.close().then(() => process.exit()));
