// Serves the page, and relays and stores documents at ws://HOST/NAME. Anyone who can connect can read and edit them.
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { isIP } from "node:net";
import { WebSocketServer } from "ws";
import {
  CHANGES,
  CURSOR,
  decode,
  encode,
  fromJson,
  HEARTBEAT,
  HEARTBEAT_MS,
  REFUSED,
  SAVED,
  toJson,
  VERSION,
} from "./protocol.js";
import { openDocument, prepareFolder } from "./server-storage.js";

// There is no login, so any ADDRESS beyond loopback opens every board to that network. HOSTS has the names under which
// browsers reach this server, such as that of a proxy, separated by commas.
const { ADDRESS = "127.0.0.1", PORT = "8000", DATA_FOLDER = "data", HOSTS = "" } = process.env;
const NAMES = ["localhost", ...(HOSTS.toLowerCase().match(/[^\s,]+/g) ?? [])];
const UNKNOWN_HOST = "This is not a name of the server. To allow it, list it in the environment variable HOSTS.";
const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;
const PAGES = new Map([
  ["/", { file: "index.html", type: "text/html" }],
  ["/board.js", { file: "dist/board.js", type: "text/javascript" }],
  ["/service-worker.js", { file: "service-worker.js", type: "text/javascript" }],
]);

/** The documents that have clients, by name. Each has `peers`, a map from a client's socket to its number and cursor. */
const rooms = new Map();
let peerCount = 0;

await prepareFolder(DATA_FOLDER);
const server = createServer(servePage);
new WebSocketServer({ server, maxPayload: MESSAGE_BYTES_MAX, verifyClient }).on("connection", serveClient);
server.listen(Number(PORT), ADDRESS, () => console.log(`The board is at http://${ADDRESS}:${PORT}/`));

async function servePage({ url, headers }, response) {
  if (!isOwnHost(headers)) return response.writeHead(403, { "content-type": "text/plain" }).end(UNKNOWN_HOST);
  const page = PAGES.get(url.split("?")[0]);
  const body = page && (await readFile(new URL(page.file, import.meta.url)).catch(console.error));
  if (body) response.writeHead(200, { "content-type": page.type, "cache-control": "no-cache" }).end(body);
  else response.writeHead(404).end();
}

/** Browsers let any site open a WebSocket to this server, so it checks their origin. Check a user's login here too. */
function verifyClient({ origin, req: { headers } }, accept) {
  if (!isOwnHost(headers)) accept(false, 403, UNKNOWN_HOST);
  else accept(origin === undefined || origin.endsWith(`://${headers.host}`), 401);
}

/** Another site can make its own name resolve to this server (DNS rebinding), and its page then passes as this origin. */
function isOwnHost({ host = "" }) {
  const name = host.toLowerCase().replace(/:\d+$/, "");
  return NAMES.includes(name) || isIP(name.replace(/^\[(.*)\]$/, "$1")) !== 0;
}

function serveClient(socket, { url }) {
  const name = url.slice(1);
  let room = null;
  let receivedCount = 0;

  function handle({ kind, payload }) {
    if (kind === VERSION) {
      room ??= join(name, socket);
      socket.send(encode(CHANGES, room.document.changesSince(payload)));
      socket.send(encode(VERSION, room.document.version()));
      for (const [other, peer] of room.peers) if (other !== socket) socket.send(encode(CURSOR, toJson(peer)));
    } else if (room === null) throw new Error("A connection must begin with a version.");
    else if (kind === CURSOR) shareCursor(room, socket, fromJson(payload));
    else if (kind === CHANGES) {
      const saved = encode(SAVED, toJson(++receivedCount));
      // Changes that wait for earlier ones cause no write. The client's next handshake brings them all.
      if (!room.document.receive(payload, { origin: socket })) socket.terminate();
      else room.synced().then(() => socket.send(saved));
    }
  }

  socket.on("message", (data) => {
    try {
      if (socket.readyState === socket.OPEN) handle(decode(data));
    } catch (error) {
      console.error(`Closed a connection to ${JSON.stringify(name)}: ${JSON.stringify(error.message)}`);
      // A system error, such as a lack of file descriptors, may pass, so the client tries again. A reason is limited to
      // 123 bytes.
      if (error.syscall) socket.terminate();
      else socket.close(REFUSED, error.message.replace(/[^ -~]/g, "?").slice(0, 123));
    }
  });
  // Every error is followed by a close event.
  socket.on("error", () => {});
  socket.on("close", () => room && leave(name, room, socket));
  keepAlive(socket);
}

function join(name, socket) {
  if (!rooms.has(name)) {
    const room = { ...openDocument(DATA_FOLDER, name), peers: new Map() };
    room.document.subscribe(({ changes, origin }) => broadcast(room, origin, encode(CHANGES, changes)));
    rooms.set(name, room);
  }
  rooms.get(name).peers.set(socket, { peer: ++peerCount, cursor: null });
  return rooms.get(name);
}

async function leave(name, room, socket) {
  shareCursor(room, socket, null);
  // The socket stays in the room until its changes are written, so that no new room can load an outdated file.
  await room.synced();
  room.peers.delete(socket);
  if (room.peers.size === 0) rooms.delete(name);
}

function shareCursor(room, socket, cursor) {
  const peer = { ...room.peers.get(socket), cursor };
  broadcast(room, socket, encode(CURSOR, toJson(peer)));
  room.peers.set(socket, peer);
}

function broadcast({ peers }, sender, message) {
  for (const socket of peers.keys()) if (socket !== sender) socket.send(message);
}

/** Sends heartbeats, because a page cannot see pings, and drops a client that has not answered several pings. */
function keepAlive(socket) {
  let unansweredCount = 0;
  const timer = setInterval(() => {
    if (++unansweredCount > 3) return socket.terminate();
    socket.ping();
    socket.send(encode(HEARTBEAT));
  }, HEARTBEAT_MS);
  socket.on("pong", () => (unansweredCount = 0));
  socket.on("close", () => clearInterval(timer));
}
