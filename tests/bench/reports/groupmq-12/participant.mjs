import { Queue, Worker } from "groupmq";
import Redis from "ioredis";

const redis = new Redis("redis://db", { maxRetriesPerRequest: null }).on("error", () => {});
const queue = new Queue({ redis, namespace: "q", jobTimeoutMs: 5000, maxAttempts: 1000 });

export const enqueue = (job) => queue.add({ groupId: `g${job.at(-1)}`, data: { job } });
export const work = (handle) =>
  new Worker({ queue, maxStalledCount: 1000, handler: ({ data }) => handle(data.job) }).run();
