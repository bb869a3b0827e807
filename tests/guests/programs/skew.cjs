// Write skew: each route in ROUTES writes only if its check finds nothing. A route with `isFixed` holds a mutex.
const { KIND, DATABASE_URL, ROUTES } = process.env;

/** Each returns a function that sends a statement, and resolves to its rows. */
const DRIVERS = {
  postgres() {
    const pool = new (require("pg").Pool)({ connectionString: DATABASE_URL });
    return async (sql) => [await pool.query(sql)].flat().at(-1).rows;
  },
  mysql() {
    const pool = require("mysql2/promise").createPool(DATABASE_URL);
    return async (sql) => (await pool.query(sql))[0];
  },
  sqlite() {
    const db = new (require("sqlite3").Database)("app.db");
    return (sql) => require("node:util").promisify(db.all).call(db, sql);
  },
  mongodb() {
    const db = new (require("mongodb").MongoClient)("mongodb://db/app").db();
    return async (command) => {
      const { cursor, values } = await db.command(command);
      return cursor?.firstBatch ?? values;
    };
  },
  redis() {
    // B queues behind A on the shared client, and can only overtake while A waits for the other one.
    const [shared, other] = [0, 1].map(() => new (require("ioredis"))({ host: "db" }));
    return (words, isLast) => (isLast ? other : shared).call(...words);
  },
};

const send = DRIVERS[KIND]();
let mutex = Promise.resolve();

async function handle({ unrelated, check, write }, isA) {
  for (let i = 0; i < (isA ? 1 : 4); i++) await send(unrelated);
  if ((await send(check)).length > 0) return 409;
  await send(unrelated, isA);
  await send(write);
  return 200;
}

require("node:http")
  .createServer(async ({ url }, response) => {
    const route = JSON.parse(ROUTES)[url];
    if (route === undefined) return response.end();
    const work = () => handle(route, url.endsWith("/a"));
    if (route.isFixed) mutex = mutex.then(work);
    response.writeHead(await (route.isFixed ? mutex : work())).end();
  })
  .listen(80);
