const { Worker } = require("bullmq");
const redis = new (require("ioredis"))({ maxRetriesPerRequest: null });

async function issue({ data }) {
  await redis.rpush("issued", data.order);
}

new Worker("invoices", issue, { connection: redis }).on("error", console.error);
