const Queue = require("bull");
const queue = new Queue("q", { redis: { host: "db" }, settings: { maxStalledCount: 1000 } });
queue.on("error", (error) => console.error(error.message));

exports.start = () => queue.isReady();
exports.enqueue = (job) => queue.add({ job }, { attempts: 1000 });
exports.work = (handle) => queue.process(({ data }) => handle(data.job));
