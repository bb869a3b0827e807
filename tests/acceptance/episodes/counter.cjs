// A counter in Redis, or with MYSQL=1 in MySQL. mode.txt chooses how the handler updates it.
const mode = require("node:fs").readFileSync("mode.txt", "utf8");
const redis = process.env.MYSQL ? null : new (require("ioredis"))(process.env.REDIS_URL).on("error", () => {});
let calls = 0;
let queue = Promise.resolve();

const handlers = {
  racy: async () => redis.set("n", Number(await redis.get("n")) + 1),
  atomic: () => redis.incr("n"),
  sometimes: () => (++calls % 5 === 0 ? redis.incrby("n", 1) : redis.incr("n")),
  slow: () => {
    for (const end = Date.now() + 500; Date.now() < end; );
    return handlers.racy();
  },
  serial: () => {
    queue = queue.then(handlers.racy, handlers.racy);
    return queue;
  },
  locked: async () => {
    const db = await require("mysql2/promise").createConnection(process.env.DATABASE_URL);
    try {
      await db.on("error", () => {}).query("SELECT GET_LOCK('n', 100)");
      const [[{ n }]] = await db.query("SELECT n FROM counter");
      await db.query("UPDATE counter SET n = ?", [n + 1]);
    } finally {
      db.destroy();
    }
  },
};

const server = require("node:http").createServer((request, response) => {
  const reply = (status) => () => response.writeHead(status).end();
  if (request.method === "POST") handlers[mode]().then(reply(201), reply(503));
  else reply(404)();
});
server.listen(process.env.PORT);
