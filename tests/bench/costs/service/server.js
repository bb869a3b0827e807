// Message boards. Notes never change, and a board shows those with the highest ids.
const http = require("node:http");
const Redis = require("ioredis");

const PAGE_SIZE = 12;
const BODY_BYTES_MAX = 65_536;

function connect() {
  const connection = new Redis("redis://db", {
    connectTimeout: 1000,
    retryStrategy: () => 100 + Math.floor(Math.random() * 50),
  });
  return connection.on("error", () => {});
}

const redis = connect();

// Both steps may be repeated. The texts come first, so a listed note always has one.
async function addNotes(db, board, notes) {
  await db.mset(notes.flatMap(({ id, text }) => [`note:${id}`, text]));
  await db.zadd(
    `board:${board}`,
    notes.flatMap(({ id }) => [id, id]),
  );
  return { added: notes.length };
}

async function listNotes(db, board) {
  const ids = await db.zrevrange(`board:${board}`, 0, PAGE_SIZE - 1);
  if (ids.length === 0) return [];
  return db.mget(ids.map((id) => `note:${id}`));
}

async function readJson(request) {
  let body = "";
  for await (const chunk of request) {
    body += chunk;
    if (body.length > BODY_BYTES_MAX) throw new Error("the body is too large");
  }
  return JSON.parse(body);
}

async function route(db, request) {
  const board = /^\/boards\/(\w+)$/.exec(request.url)?.[1];
  if (board === undefined) return [404, { error: "not found" }];
  if (request.method === "POST") return [201, await addNotes(db, board, await readJson(request))];
  return [200, await listNotes(db, board)];
}

const server = http.createServer(async (request, response) => {
  const [status, body] = await route(redis, request).catch((error) => [503, { error: error.message }]);
  const text = JSON.stringify(body);
  response.writeHead(status, { "content-type": "application/json", "content-length": Buffer.byteLength(text) });
  response.end(text);
});
server.keepAliveTimeout = 60_000;
server.listen(3000);
