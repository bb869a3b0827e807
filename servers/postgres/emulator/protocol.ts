/** The messages of the Postgres wire protocol, as far as the server has to read or write them. */
import type { Socket } from "node:net";

/** The codes of first messages (https://www.postgresql.org/docs/current/protocol-message-formats.html). */
const CANCEL_REQUEST = 80_877_102;
const ENCRYPTION_REQUESTS = [80_877_103, 80_877_104];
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

export class PostgresError extends Error {
  /** The SQLSTATE. */
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** The whole messages for the backend, until the connection ends in any way. */
export async function* messagesOf(socket: Socket): AsyncGenerator<Buffer> {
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
  socket.write(fatalFrame(new PostgresError("08P01", why)));
  throw new Error(why);
}

export function frame(type: string, body: string): Buffer {
  const message = Buffer.from(`${type}\0\0\0\0${body}`);
  message.writeUInt32BE(message.length - 1, 1);
  return message;
}

export function fatalFrame({ code, message }: PostgresError): Buffer {
  return frame("E", `SFATAL\0VFATAL\0C${code}\0M${message}\0\0`);
}

export function typeOf(message: Buffer): string {
  return String.fromCharCode(message[0]!);
}

/** The messages in a reply of the backend. */
export function framesOf(reply: Buffer): Buffer[] {
  const frames: Buffer[] = [];
  for (let at = 0; at < reply.length; at += frames.at(-1)!.length)
    frames.push(reply.subarray(at, at + 1 + reply.readUInt32BE(at + 1)));
  return frames;
}

/** Up to `count` NUL-terminated strings, from `offset` on. The body of a message starts at 5. */
export function stringsOf(message: Buffer, count: number, offset = 5): string[] {
  const strings: string[] = [];
  for (let at = offset; strings.length < count; ) {
    const end = message.indexOf(0, at);
    if (end < 0) break;
    strings.push(message.toString("utf8", at, end));
    at = end + 1;
  }
  return strings;
}

/** The tags of the commands that completed, such as "COMMIT". */
export function tagsOf(frames: readonly Buffer[]): string[] {
  return frames.filter((each) => typeOf(each) === "C").flatMap((each) => stringsOf(each, 1));
}

export function errorOf(frames: readonly Buffer[]): PostgresError | null {
  const error = frames.find((each) => typeOf(each) === "E");
  if (error === undefined) return null;
  const fields = stringsOf(error, Infinity);
  const field = (type: string): string => fields.find((each) => each.startsWith(type))?.slice(1) ?? "";
  return new PostgresError(field("C"), field("M"));
}

/** Whether the reply ends with ReadyForQuery outside of a transaction. */
export function isIdle(frames: readonly Buffer[]): boolean {
  return frames.at(-1)?.toString("latin1", 0, 6) === "Z\0\0\0\x05I";
}
