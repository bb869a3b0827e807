const { makeWorkerUtils, run } = require("graphile-worker");

const options = { connectionString: process.env.DATABASE_URL };
let runner;

exports.migrate = async () => {
  const utilities = await makeWorkerUtils(options);
  await utilities.migrate();
  await utilities.withPgClient((client) => client.query("CREATE TABLE done (id text)"));
};
exports.start = async () => {
  const work = ({ id }, { query }) => query("INSERT INTO done VALUES ($1)", [id]);
  runner = await run({ ...options, concurrency: 2, noHandleSignals: true, taskList: { work } });
};
exports.work = (id) => runner.addJob("work", { id });
