const PgBoss = require("pg-boss");

const boss = new PgBoss({ connectionString: process.env.DATABASE_URL, maintenanceIntervalSeconds: 5 }).on(
  "error",
  () => {},
);

exports.migrate = async () => {
  await boss.start();
  await boss.createQueue("work", { retryLimit: 100, expireInSeconds: 5 });
  await boss.getDb().executeSql("CREATE TABLE done (id text)");
};
exports.start = async () => {
  await boss.start();
  const record = (jobs) =>
    boss.getDb().executeSql("INSERT INTO done SELECT unnest($1::text[])", [jobs.map(({ data }) => data.id)]);
  await boss.work("work", { batchSize: 10 }, record);
};
exports.work = (id) => boss.send("work", { id });
