// One service for the benchmark: on Postgres, on SQLite, or on Postgres with a call to Stripe for each order.
const kind = process.argv[2];
const stripe = kind === "outside" ? require("stripe")("sk_test_placeholder") : null;

function open() {
  if (kind !== "sqlite") {
    const pool = new (require("pg").Pool)({ host: "db", user: "app", connectionTimeoutMillis: 5_000 });
    pool.on("error", () => {});
    return async (sql, ...values) => (await pool.query(sql, values)).rows;
  }
  const db = new (require("better-sqlite3"))("orders.db");
  return (sql, ...values) => db.prepare(sql.replace("$1", "?")).all(values);
}

const query = open();

async function serve({ method, url }) {
  if (method === "GET") return query("SELECT id FROM orders ORDER BY id LIMIT 10");
  await stripe?.charges.create({ amount: 500, currency: "eur" }, { idempotencyKey: url });
  return query("INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING RETURNING id", url);
}

require("node:http")
  .createServer((request, response) =>
    serve(request).then(
      (rows) => response.end(JSON.stringify(rows)),
      () => response.writeHead(503).end(),
    ),
  )
  .listen(80);
