// A shop that loses updates of its stock: under REPEATABLE READ, a plain SELECT takes no lock. FIXED=1 adds FOR UPDATE.
const http = require("node:http");
const { json } = require("node:stream/consumers");
const mysql = require("mysql2/promise");

const pool = mysql.createPool(process.env.DATABASE_URL ?? "mysql://shop:shop@localhost:3307/shop");
// The session of a client that has vanished would keep its locks for hours.
pool.on("connection", (connection) => connection.query("SET wait_timeout = 20", () => {}));
const lock = process.env.FIXED ? " FOR UPDATE" : "";
const timeout = 2000;

async function order({ buyer }) {
  const connection = await pool.getConnection();
  try {
    await connection.query({ sql: "BEGIN", timeout });
    const [[stock]] = await connection.query({ sql: `SELECT remaining FROM stock WHERE id = 1${lock}`, timeout });
    await connection.execute({ sql: "UPDATE stock SET remaining = ? WHERE id = 1", timeout }, [stock.remaining - 1]);
    await connection.execute({ sql: "INSERT INTO orders (item, buyer) VALUES (1, ?)", timeout }, [String(buyer)]);
    await connection.query({ sql: "COMMIT", timeout });
    connection.release();
    return { remaining: stock.remaining - 1 };
  } catch (error) {
    connection.destroy();
    throw error;
  }
}

async function handle(request) {
  if (request.method === "GET" && request.url === "/stock")
    return [200, (await pool.query({ sql: "SELECT * FROM stock", timeout }))[0]];
  if (request.method !== "POST" || request.url !== "/orders") return [404, {}];
  const body = await json(request).catch(() => null);
  return body === null ? [400, {}] : [201, await order(body)];
}

http
  .createServer(async (request, response) => {
    const [status, body] = await handle(request).catch((error) => [503, { error: error.message }]);
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  })
  .listen(3000);
