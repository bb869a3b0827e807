const { Queue, Worker } = require("bullmq");
const connection = { host: "db" };
const queue = new Queue("q", { connection }).on("error", () => {});

exports.enqueue = (job) => queue.add("job", job);
exports.work = (handle) =>
  void new Worker("q", ({ data }) => handle(data), { connection, maxStalledCount: 1000 }).on("error", () => {});
