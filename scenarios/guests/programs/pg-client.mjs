// A bank client that uses pg. A transfer is one statement, because PGlite cannot overlap longer transactions.
import pg from "pg";

// A connection can go silent between a statement and its Sync message. The server's timeout then ends that transaction.
const timeouts = { connectionTimeoutMillis: 500, query_timeout: 500, idle_in_transaction_session_timeout: 1_000 };
const pool = new pg.Pool({ host: "n1", user: "postgres", max: 1, ...timeouts });
pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));

async function balancesOf(client) {
  const { rows } = await client.query("SELECT id, balance FROM accounts");
  return Object.fromEntries(rows.map(({ id, balance }) => [id, balance]));
}

const TRANSFER = `
  WITH debit AS (UPDATE accounts SET balance = balance - $4 WHERE id = $2 AND balance >= $4 RETURNING id),
    credit AS (UPDATE accounts SET balance = balance + $4 WHERE id = $3 AND EXISTS (SELECT FROM debit))
  INSERT INTO ledger SELECT $1::int FROM debit`;
const NOT_COVERED = { type: "fail", error: "not covered" };

async function atomicTransfer(client, { id, from, to, amount }) {
  const { rowCount } = await client.query(TRANSFER, [id, from, to, amount]);
  return rowCount === 1 ? { type: "ok" } : NOT_COVERED;
}

/** A transfer with a deliberate bug: it reads both balances and writes them back, without a transaction. */
async function stepwiseTransfer(client, { id, from, to, amount }) {
  const balances = await balancesOf(client);
  if (balances[from] < amount) return NOT_COVERED;
  await client.query("INSERT INTO ledger VALUES ($1)", [id]);
  await client.query("UPDATE accounts SET balance = $2 WHERE id = $1", [from, balances[from] - amount]);
  await client.query("UPDATE accounts SET balance = $2 WHERE id = $1", [to, balances[to] + amount]);
  return { type: "ok" };
}

const OPERATIONS = {
  transfer: process.env.AUTOCOMMITS === "true" ? stepwiseTransfer : atomicTransfer,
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
