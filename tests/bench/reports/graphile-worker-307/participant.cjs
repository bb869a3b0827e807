const { makeWorkerUtils, run } = require("graphile-worker");
const connectionString = "postgres://postgres:secret@db/app";
let utils;

exports.start = async () => {
  utils = await makeWorkerUtils({ connectionString });
  await utils.migrate();
};
exports.enqueue = async (job) => void (await utils.addJob("task", { job }, { maxAttempts: 1 }));
exports.work = async (handle) => {
  const runner = await run({
    connectionString,
    concurrency: 2,
    pollInterval: 1000,
    taskList: { task: ({ job }) => handle(job) },
  });
  await runner.promise;
};
