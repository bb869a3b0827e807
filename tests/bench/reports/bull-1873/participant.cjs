const Queue = require("bull");
const queue = new Queue("q", { redis: { host: "db" }, settings: { maxStalledCount: 1000 } });
queue.on("error", (error) => console.error(error.message));

exports.enqueue = (job) => queue.add({ job }, { attempts: 1000 });
exports.work = (handle) => void queue.process(({ data }) => handle(data.job));
