const queue = require("kue").createQueue({ redis: { host: "db" } });
queue.on("error", (error) => console.error(error.message));
const TYPES = ["even", "odd"];

exports.enqueue = (job) =>
  new Promise((resolve, reject) => {
    const type = TYPES[job.charCodeAt(job.length - 1) % 2];
    queue
      .create(type, { job })
      .ttl(3000)
      .attempts(1000)
      .save((error) => (error ? reject(error) : resolve()));
  });
exports.work = (handle) => {
  for (const type of TYPES) queue.process(type, ({ data }, done) => handle(data.job).then(() => done()));
};
