/** Reads and writes the Postgres wire protocol, as far as the PGlite server needs it. */
import type { Socket } from "node:net";
import { decoded, encoded, fatal, fieldOf, Framer, message as frame, textsOf, typeOf } from "../wire.ts";

/**
 * The request codes of a connection's first message
 * (https://www.postgresql.org/docs/current/protocol-message-formats.html).
 */
const CANCEL_REQUEST = 80_877_102;
const ENCRYPTION_REQUESTS = [80_877_103, 80_877_104];
/**
 * The message types that are forwarded to the backend. Any other type would terminate the backend, which all
 * connections share.
 */
const TYPES = "BCDEFHPQS";
const STARTUP_BYTES_MAX = 10_000;
const STARTUP = /^(?=(?:[^\0]+\0[^\0]*\0)*user\0[^\0])(?:[^\0]+\0[^\0]*\0)+\0$/s;
/**
 * A CopyFail message, appended to each Query and Execute. PGlite cannot wait for input inside a statement, so COPY FROM
 * STDIN would terminate it. Postgres ignores CopyFail outside a COPY. The rows that the client then sends are dropped.
 */
const COPY_FAIL = frame("f", "this server does not support it: use INSERT");
const COPY_TYPES = "cdf";

export class PostgresError extends Error {
  /** The error's five-character SQLSTATE code. */
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Yields the client's complete messages for the backend, until the connection ends for any reason. */
export async function* messagesOf(socket: Socket): AsyncGenerator<Buffer> {
  const framer = new Framer();
  // The size of a message's type field: 0 up to and including the startup message, and 1 afterwards.
  let typeBytes: 0 | 1 = 0;
  const next = (): Buffer | null => {
    try {
      return typeBytes === 0 ? framer.next(0, STARTUP_BYTES_MAX) : framer.next();
    } catch (error) {
      return refuse(socket, (error as RangeError).message);
    }
  };
  try {
    for await (const chunk of socket) {
      framer.add(chunk);
      for (let message = next(); message !== null; message = next()) {
        if (typeBytes === 1) {
          const type = typeOf(message);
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

/** Sends the client a fatal protocol violation error, and throws. */
function refuse(socket: Socket, why: string): never {
  socket.write(fatalFrame(new PostgresError("08P01", why)));
  throw new Error(why);
}

export function fatalFrame({ code, message }: PostgresError): Buffer {
  return fatal(code, encoded(message));
}

/**
 * Returns up to `count` NUL-terminated strings, starting at `offset`. The default offset is the start of a message's
 * body.
 */
export function stringsOf(message: Buffer, count: number, offset = 5): string[] {
  return textsOf(message, count, offset).map(decoded);
}

/** The tags of the commands that completed, such as "COMMIT". */
export function tagsOf(frames: readonly Buffer[]): string[] {
  return frames.filter((each) => typeOf(each) === "C").flatMap((each) => stringsOf(each, 1));
}

export function errorOf(frames: readonly Buffer[]): PostgresError | null {
  const error = frames.find((each) => typeOf(each) === "E");
  if (error === undefined) return null;
  return new PostgresError(fieldOf(error, "C"), decoded(fieldOf(error, "M")));
}

/** True if the reply ends with a ReadyForQuery that reports no open transaction. */
export function isIdle(frames: readonly Buffer[]): boolean {
  return frames.at(-1)?.toString("latin1", 0, 6) === "Z\0\0\0\x05I";
}
