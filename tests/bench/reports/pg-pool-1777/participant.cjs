const Pool = require("pg-pool");
const { Client } = require("pg");

const pool = new Pool({ host: "db", user: "postgres", max: 2, connectionTimeoutMillis: 1000, Client });
pool.on("error", () => {});

async function query(text, values) {
  const client = await pool.connect();
  try {
    const result = await client.query(text, values);
    client.release();
    return result;
  } catch (error) {
    client.release(error);
    throw error;
  }
}

exports.read = async (key) => (await query("SELECT v FROM kv WHERE k = $1", [key])).rows[0]?.v;
exports.write = (key, value) =>
  query("INSERT INTO kv VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = $2", [key, value]);
exports.atRest = () => pool.totalCount > pool.idleCount && "a connection is still checked out";
