/**
 * Many connections on PGlite's one backend, as a pooler in transaction mode has them: a connection keeps the backend
 * until it is idle outside of a transaction. (pglite-socket passes it on after any message outside of one, so that a
 * Bind can meet the Parse of another client when a network delays it.)
 */
import type { Socket } from "node:net";
import type { PGlite } from "@electric-sql/pglite";

/** The codes of first messages (https://www.postgresql.org/docs/current/protocol-message-formats.html). */
const CANCEL_REQUEST = 80_877_102;
const ENCRYPTION_REQUESTS = [80_877_103, 80_877_104];
const READY_AND_IDLE = Buffer.from("Z\0\0\0\x05I");
const SYNC = Buffer.from("S\0\0\0\x04");
const ROLLBACK = Buffer.from("Q\0\0\0\x0dROLLBACK\0");
/** Any other message is fatal for a backend, and here there is only one. */
const TYPES = "BCDEFHPQS";
const STARTUP_BYTES_MAX = 10_000;
const STARTUP = /^(?=(?:[^\0]+\0[^\0]*\0)*user\0[^\0])(?:[^\0]+\0[^\0]*\0)+\0$/s;
/**
 * PGlite cannot wait for input inside a statement: COPY FROM STDIN would end it. So each Query and Execute is followed
 * by a CopyFail, which Postgres ignores at any other time. The rows that the client then sends are dropped.
 */
const COPY_FAIL = frame("f", "this server does not support it: use INSERT\0");
const COPY_TYPES = "cdf";

/** Returns what serves one connection. One that holds the backend and is silent for `idleMsMax` is closed. */
export function makeService(database: PGlite, idleMsMax: number): (socket: Socket) => Promise<void> {
  let last: Promise<void> = Promise.resolve();
  const acquire = (): Promise<() => void> =>
    new Promise((acquired) => {
      last = last.then(() => new Promise((release) => acquired(release)));
    });
  return async (socket) => {
    socket.setNoDelay().on("timeout", () => socket.destroy());
    let release: (() => void) | null = null;
    for await (const message of messagesOf(socket)) {
      release ??= await acquire();
      const reply = await execute(database, message);
      socket.write(reply);
      const isIdle = reply.subarray(-READY_AND_IDLE.length).equals(READY_AND_IDLE);
      socket.setTimeout(isIdle ? 0 : idleMsMax);
      if (!isIdle) continue;
      release();
      release = null;
    }
    if (release === null) return;
    // The first aborts what has had no Sync yet. After an error it is skipped up to a Sync, and the second one counts.
    for (const message of [ROLLBACK, SYNC, ROLLBACK]) await execute(database, message);
    release();
  };
}

async function execute(database: PGlite, message: Buffer): Promise<Buffer> {
  const parts: Buffer[] = [];
  await database.execProtocolRawStream(message, { onRawData: (bytes) => parts.push(Buffer.from(bytes)) });
  return Buffer.concat(parts);
}

/** The whole messages for the backend, until the connection ends in any way. */
async function* messagesOf(socket: Socket): AsyncGenerator<Buffer> {
  let bytes = Buffer.alloc(0);
  // The messages up to the startup have no type in front of their length.
  let typeBytes = 0;
  try {
    for await (const chunk of socket) {
      bytes = Buffer.concat([bytes, chunk]);
      while (bytes.length >= typeBytes + 4) {
        const length = bytes.readInt32BE(typeBytes);
        if (typeBytes === 0 ? length < 8 || length > STARTUP_BYTES_MAX : length < 4)
          refuse(socket, "invalid message length");
        if (bytes.length < typeBytes + length) break;
        const message = bytes.subarray(0, typeBytes + length);
        bytes = bytes.subarray(message.length);
        if (typeBytes === 1) {
          const type = String.fromCharCode(message[0]!);
          if (type === "X") return;
          if (COPY_TYPES.includes(type)) continue;
          if (!TYPES.includes(type)) refuse(socket, `invalid frontend message type ${message[0]}`);
          yield "QE".includes(type) ? Buffer.concat([message, COPY_FAIL]) : message;
        } else if (message.readUInt32BE(4) === CANCEL_REQUEST) return;
        else if (ENCRYPTION_REQUESTS.includes(message.readUInt32BE(4))) socket.write("N");
        else {
          if (message.readUInt16BE(4) !== 3 || !STARTUP.test(message.toString("latin1", 8)))
            refuse(socket, "invalid startup packet: it must be of protocol 3 and name a user");
          typeBytes = 1;
          yield message;
        }
      }
    }
  } catch (error) {
    console.log(`A connection ended: ${(error as Error).message}`);
  }
}

/** Answers with a protocol violation, and throws. */
function refuse(socket: Socket, why: string): never {
  socket.write(frame("E", `SFATAL\0VFATAL\0C08P01\0M${why}\0\0`));
  throw new Error(why);
}

function frame(type: string, body: string): Buffer {
  const message = Buffer.from(`${type}\0\0\0\0${body}`);
  message.writeUInt32BE(message.length - 1, 1);
  return message;
}
