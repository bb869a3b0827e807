// A bank client that uses pg. A transfer reads both balances and writes them back, so it is correct only in a
// transaction.
import pg from "pg";

const pool = new pg.Pool({ host: "n1", user: "postgres", max: 1, connectionTimeoutMillis: 500, query_timeout: 500 });
pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));

async function balancesOf(client) {
  const { rows } = await client.query("SELECT id, balance FROM accounts");
  return Object.fromEntries(rows.map(({ id, balance }) => [id, balance]));
}

async function transfer(client, { id, from, to, amount }) {
  if (process.env.AUTOCOMMITS !== "true") await client.query("BEGIN ISOLATION LEVEL SERIALIZABLE");
  const balances = await balancesOf(client);
  await client.query("INSERT INTO ledger VALUES ($1)", [id]);
  await client.query("UPDATE accounts SET balance = $2 WHERE id = $1", [from, balances[from] - amount]);
  await client.query("UPDATE accounts SET balance = $2 WHERE id = $1", [to, balances[to] + amount]);
  const isCovered = balances[from] >= amount;
  await client.query(isCovered ? "COMMIT" : "ROLLBACK");
  return isCovered ? { type: "ok" } : { type: "fail", error: "not covered" };
}

const OPERATIONS = {
  transfer,
  read: async (client) => ({ type: "ok", value: await balancesOf(client) }),
  audit: async (client) => ({ type: "ok", value: (await client.query("SELECT id FROM ledger")).rows.map(({ id }) => id) }),
};

export async function invoke({ f, value }) {
  const client = await pool.connect();
  try {
    const outcome = await OPERATIONS[f](client, value);
    client.release();
    return outcome;
  } catch (error) {
    client.release(error);
    throw error;
  }
}
