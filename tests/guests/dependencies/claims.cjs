// Races inside one statement, and races that only the responses show. FIXED corrects all but /extend.
const { randomUUID } = require("node:crypto");
const { text } = require("node:stream/consumers");

const { FIXED } = process.env;
const pool = new (require("pg").Pool)({ host: "db", user: "app" }).on("error", () => {});
const one = async (sql, ...values) => (await pool.query(sql, values)).rows[0];
const owner = async () => (await one("SELECT owner FROM seats")).owner;
const take = (name) => one(`UPDATE seats SET owner = $1 ${FIXED ? "WHERE owner IS NULL" : ""} RETURNING owner`, name);
const claim = (value) =>
  `INSERT INTO claims SELECT ${value} WHERE NOT EXISTS (SELECT 1 FROM claims) ON CONFLICT DO NOTHING RETURNING n`;

const routes = {
  "/simple": () => one(claim("1")),
  "/extended": () => one(claim("$1::int"), 1),
  "/seat": async (body) => !(await owner()) && take(body),
  "/link": async () => !(await owner()) && (await take("used")) && { session: randomUUID() },
  "/extend": async () => {
    const deadline = Number((await owner()) ?? Date.now());
    return one("UPDATE seats SET owner = $1 RETURNING id", String(deadline + 10_000));
  },
  "/key": async () => (await owner()) ?? (await take(randomUUID()))?.owner ?? owner(),
};
const server = require("node:http").createServer(async (request, response) => {
  try {
    const result = await routes[request.url](await text(request));
    response.writeHead(result ? 200 : 409).end(JSON.stringify(result));
  } catch {
    response.writeHead(500).end();
  }
});
pool
  .query(`CREATE TABLE IF NOT EXISTS claims (n int ${FIXED ? "UNIQUE" : ""});
    CREATE TABLE IF NOT EXISTS seats (id int PRIMARY KEY, owner text);
    INSERT INTO seats VALUES (1, NULL) ON CONFLICT DO NOTHING`)
  .then(() => server.listen(80));
