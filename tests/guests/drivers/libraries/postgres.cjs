const { once } = require("node:events");

const sql = require("postgres").default(process.env.DATABASE_URL, { connection: { lock_timeout: 1500 } });

exports.migrate = async () => {
  await sql`CREATE TABLE accounts (id int PRIMARY KEY, balance int); CREATE TABLE done (id text)`.simple();
  const rows = await sql`COPY accounts FROM STDIN`.writable();
  await once(rows.end("1\t100\n2\t100\n"), "finish");
};
exports.start = () => sql.listen("done", () => {});
exports.work = (id, from, to) =>
  sql.begin((tx) => [
    tx`UPDATE accounts SET balance = balance - 1 WHERE id = ${from}`,
    tx`UPDATE accounts SET balance = balance + 1 WHERE id = ${to}`,
    tx`INSERT INTO done VALUES (${id}) RETURNING pg_notify('done', id), now()`,
  ]);
