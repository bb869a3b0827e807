/** Parses and encodes MongoDB's wire protocol: OP_MSG, and the legacy OP_QUERY and OP_REPLY that handshakes use. */
import { type Document, decode, encode, int32, numberOf } from "./bson.ts";

export type Message = {
  readonly id: number;
  /** True for a legacy message. An OP_QUERY must be answered with an OP_REPLY. */
  readonly isLegacy: boolean;
  /** False for an unacknowledged write. */
  readonly wantsReply: boolean;
  /** The command or reply document. Document sequences are included as array fields, and a command always has `$db`. */
  readonly body: Document;
};

/** Seedbed's own commands: DUMP reads all collections, and RESTORE changes them as `load` in real/data.ts describes. */
export const DUMP = "seedbedDump";
export const RESTORE = "seedbedRestore";
/** Seedbed's own command that makes the next command on the same connection fail with a timeout. It gets no reply. */
export const FAIL_NEXT = "seedbedFailNext";
/**
 * A placeholder for `$db` that means the first database that the programs have used. It is not a valid database name.
 */
export const MAIN_DATABASE = "$main";

const OP = { reply: 1, query: 2004, message: 2013 };
const FLAG = { checksum: 1, moreToCome: 2 };
const HEADER_BYTES = 16;
export const MESSAGE_BYTES_MAX = 48_000_000;
/**
 * The size at which a batch of statements is closed. With one more document of 16 MiB, the batch still fits into a
 * message, and it stays below the server's limit of 100,000 documents.
 */
const BATCH_BYTES_MAX = 1_000_000;

/** True if the bytes look like the first message of a MongoDB client. */
export function isMongodb(bytes: Buffer): boolean {
  if (bytes.length <= HEADER_BYTES || bytes.readInt32LE(8) !== 0) return false;
  return [OP.query, OP.message].includes(bytes.readInt32LE(12)) && bytes.readUInt32LE(0) <= MESSAGE_BYTES_MAX;
}

/**
 * Returns the length of the first message, or undefined while that message is incomplete. Throws RangeError for an
 * invalid length.
 */
export function lengthOf(bytes: Buffer): number | undefined {
  if (bytes.length < 4) return undefined;
  const length = bytes.readInt32LE(0);
  if (length <= HEADER_BYTES || length > MESSAGE_BYTES_MAX) throw new RangeError("invalid message length");
  return length <= bytes.length ? length : undefined;
}

/** Splits a byte stream into MongoDB messages. It copies the received chunks only once a message is complete. */
export class Framer {
  #chunks: Uint8Array[] = [];
  #size = 0;
  #needed = 4;

  /** Consumes bytes, and returns the messages that they complete. Throws RangeError for an invalid message length. */
  add(bytes: Uint8Array): Buffer[] {
    this.#chunks.push(bytes);
    this.#size += bytes.length;
    if (this.#size < this.#needed) return [];
    let rest = Buffer.concat(this.#chunks);
    const messages: Buffer[] = [];
    for (let length = lengthOf(rest); length !== undefined; length = lengthOf(rest)) {
      messages.push(rest.subarray(0, length));
      rest = rest.subarray(length);
    }
    [this.#chunks, this.#size, this.#needed] = [[rest], rest.length, rest.length < 4 ? 4 : rest.readInt32LE(0)];
    return messages;
  }
}

/**
 * Parses one complete MongoDB message, decoding its body `levels` deep. Throws RangeError if the message is invalid.
 */
export function parse(bytes: Buffer, levels?: number): Message {
  const id = bytes.readInt32LE(4);
  const op = bytes.readInt32LE(12);
  const flags = bytes.readInt32LE(16);
  if (op === OP.reply) return { id, isLegacy: true, wantsReply: false, body: decode(bytes.subarray(36), levels) };
  if (op === OP.query) {
    const end = bytes.indexOf(0, 20);
    const [, database] = /^([^.]+)\.\$cmd$/.exec(bytes.toString("utf8", 20, end)) ?? [];
    if (database === undefined) throw new RangeError("OP_QUERY is only for commands");
    const query = decode(bytes.subarray(end + 9));
    const inner = query.get("$query");
    return { id, isLegacy: true, wantsReply: true, body: (inner instanceof Map ? inner : query).set("$db", database) };
  }
  if (op !== OP.message) throw new RangeError(`unknown opcode ${op}`);
  const sections = bytes.subarray(20, flags & FLAG.checksum ? -4 : undefined);
  return { id, isLegacy: false, wantsReply: (flags & FLAG.moreToCome) === 0, body: bodyOf(sections, levels) };
}

/**
 * Encodes a request, or the reply to `to`. The array field named by `sequence` is sent as a document sequence, because
 * the body is limited to 16 MiB.
 */
export function message(body: Document, to?: Pick<Message, "id" | "isLegacy">, sequence?: string): Buffer {
  const parts = to?.isLegacy ? [Buffer.alloc(16), int32(1), encode(body)] : [int32(0), ...sectionsOf(body, sequence)];
  const length = parts.reduce((sum, part) => sum + part.length, HEADER_BYTES);
  return Buffer.concat([...[length, 0, to?.id ?? 0, to?.isLegacy ? OP.reply : OP.message].map(int32), ...parts]);
}

/** Splits write statements into batches that each fit into one command. */
export function batchesOf(statements: readonly Document[]): Document[][] {
  const batches: Document[][] = [];
  let size = BATCH_BYTES_MAX;
  for (const each of statements) {
    if (size >= BATCH_BYTES_MAX) {
      batches.push([]);
      size = 0;
    }
    batches.at(-1)!.push(each);
    size += encode(each).length;
  }
  return batches;
}

/** Returns a command's name, which is the name of its first field. */
export function nameOf(command: Document): string {
  return command.keys().next().value ?? "";
}

export function isOk(reply: Document): boolean {
  return numberOf(reply.get("ok")) === 1;
}

function bodyOf(sections: Buffer, levels?: number): Document {
  let body: Document | undefined;
  const sequences: [string, Document[]][] = [];
  for (let at = 0; at < sections.length; ) {
    const size = sections.readInt32LE(at + 1);
    const section = sections.subarray(at + 1, at + 1 + size);
    if (size < 5 || section.length < size || sections[at]! > 1) throw new RangeError("invalid section");
    if (sections[at] === 0) body = decode(section, levels);
    else {
      const end = section.indexOf(0, 4);
      const documents = [] as Document[];
      for (let i = end + 1; i < size; i += section.readInt32LE(i)) documents.push(decode(section.subarray(i)));
      sequences.push([section.toString("utf8", 4, end), documents]);
    }
    at += 1 + size;
  }
  if (body === undefined) throw new RangeError("a message has no body");
  for (const [name, documents] of sequences) body.set(name, documents);
  return body;
}

function sectionsOf(body: Document, sequence = ""): Buffer[] {
  const documents = body.get(sequence);
  if (!Array.isArray(documents) || !documents.every((each) => each instanceof Map)) return [Buffer.of(0), encode(body)];
  const rest = new Map([...body].filter(([name]) => name !== sequence));
  const section = Buffer.concat([Buffer.from(`size${sequence}\0`), ...documents.map(encode)]);
  section.writeInt32LE(section.length);
  return [Buffer.of(0), encode(rest), Buffer.of(1), section];
}
