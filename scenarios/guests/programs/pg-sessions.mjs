// Prints what several connections observe of each other's session state. PGHOST and PGPORT name the server.
import pg from "pg";

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const clients = [];
async function connect(options) {
  const client = new pg.Client({ user: "postgres", ...options }).on("error", (error) => (client.fatal ??= error.code));
  client.heard = [];
  client.on("notification", ({ channel, payload }) => client.heard.push(`${channel}:${payload}`));
  await client.connect();
  clients.push(client);
  return client;
}
/** Runs a query, and resolves to the first column of its first row, or to the error's code. */
const ask = (client, ...query) =>
  client.query(...query).then((result) => Object.values([result].flat().at(-1).rows[0] ?? {})[0], (error) => error.code);

const CASES = {
  async "named statements"(a, b) {
    const run = (client, factor) => ask(client, { name: "s", text: `SELECT $1::int * ${factor}`, values: [2] });
    const seen = [await run(a, 1), await run(b, 10), await run(a, 1), await run(b, 10)];
    await ask(b, "DISCARD ALL");
    seen.push(await run(a, 1), await run(b, 10));
    await a.end();
    return [...seen, await run(await connect(), 100)];
  },
  async "startup parameters"(a) {
    const c = await connect({ application_name: "café's", options: "-c search_path=one,\\ two --app.tenant=7" });
    const seen = [await ask(c, "SHOW search_path"), await ask(c, "SHOW app.tenant"), await ask(a, "SHOW application_name")];
    await ask(c, "SET search_path = three");
    seen.push(await ask(c, "SHOW search_path"));
    await ask(c, "RESET search_path");
    seen.push(await ask(c, "SHOW search_path"));
    return [...seen, await connect({ options: "-c nonsense=1" }).catch((error) => error.code)];
  },
  async settings(a, b) {
    await ask(a, "CREATE ROLE reader; SET TIME ZONE 'Asia/Tokyo'; SELECT set_config('app.name', 'ann', false); SET ROLE reader");
    await ask(b, "BEGIN; SET app.name = 'bob'; ROLLBACK");
    const all = "SELECT concat_ws(' ', current_user, current_setting('timezone') = 'Asia/Tokyo', nullif(current_setting('app.name', true), ''))";
    const seen = [await ask(a, all), await ask(b, all), await ask(a, "SET shared_buffers = 100")];
    await ask(a, "RESET ROLE; DROP ROLE reader");
    return [...seen, await ask(a, all)];
  },
  async notifications(a, b) {
    const c = await connect();
    await ask(a, 'LISTEN Jobs; LISTEN "Other"');
    await ask(c, "LISTEN jobs");
    await ask(b, "BEGIN; LISTEN jobs; ROLLBACK");
    await ask(b, "NOTIFY jobs, '1'");
    await ask(c, "UNLISTEN *");
    await ask(b, "SELECT pg_notify($1, '2'), pg_notify('Other', '3')", ["jobs"]);
    await ask(a, "NOTIFY jobs, '4'");
    await sleep(100);
    return [a.heard, b.heard, c.heard];
  },
  async "try locks"(a, b) {
    const attempt = (client, call) => ask(client, `SELECT pg_try_advisory_${call}`);
    const seen = [await attempt(a, "lock(-5)"), await attempt(a, "lock(-5)"), await attempt(b, "lock(-5)")];
    seen.push(await attempt(b, "xact_lock(-5)"), await ask(b, "SELECT pg_advisory_unlock(-5)"));
    for (let i = 0; i < 2; i++) seen.push(await ask(a, "SELECT pg_advisory_unlock(-5)"), await attempt(b, "lock(-5)"));
    seen.push(await attempt(a, "lock_shared(1, -2)"), await attempt(b, "lock_shared(1, -2)"), await attempt(b, "lock(1, -2)"));
    return seen.map(Number).join("");
  },
  async "waiting for locks"(a, b) {
    const c = await connect();
    const order = [];
    await ask(a, "CREATE TABLE log (n int); SELECT pg_advisory_lock(7)");
    const second = b.query({ name: "lock", text: "SELECT pg_advisory_lock($1)", values: [7] }).then(() => order.push("b has it"));
    await sleep(100);
    order.push("a unlocks");
    await ask(a, "SELECT pg_advisory_unlock(7)");
    await second;
    for (const sql of ["BEGIN", "INSERT INTO log VALUES (1)"]) await ask(c, sql);
    const third = c.query("SELECT pg_advisory_xact_lock(7)").then(() => order.push("c has it"));
    await ask(a, "SET lock_timeout = '50ms'");
    order.push(await ask(a, "SELECT pg_advisory_lock(7)"), "b leaves");
    await Promise.all([b.end(), third]);
    await ask(c, "COMMIT");
    return [...order, await ask(a, "SELECT count(*) FROM log"), await ask(a, "DROP TABLE log")];
  },
  async "idle in a transaction"(a) {
    const c = await connect({ idle_in_transaction_session_timeout: 50 });
    await ask(c, "BEGIN");
    await sleep(300);
    return [c.fatal, await ask(a, "SELECT 1")];
  },
};

for (const [name, run] of Object.entries(CASES)) {
  console.log(`${name}: ${JSON.stringify(await run(await connect(), await connect()))}`);
  await Promise.all(clients.splice(0).map((client) => client.end()));
}
