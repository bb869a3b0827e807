/** The messages of MongoDB's wire protocol: OP_MSG, and the OP_QUERY and OP_REPLY of a handshake. */
import { type Document, decode, encode, int32, numberOf } from "./bson.ts";

export type Message = {
  readonly id: number;
  /** An OP_QUERY, which needs an OP_REPLY. */
  readonly isLegacy: boolean;
  /** False for an unacknowledged write. */
  readonly wantsReply: boolean;
  /** With its document sequences as arrays, and with `$db`. */
  readonly body: Document;
};

/** Seedbed's own commands: they read all collections, and change them as `load` of the server describes. */
export const DUMP = "seedbedDump";
export const RESTORE = "seedbedRestore";
/** Makes the next command on its connection exceed its time limit. It gets no reply. */
export const FAIL_NEXT = "seedbedFailNext";
/** As `$db`: the first database that the programs have used. No real one can have this name. */
export const MAIN_DATABASE = "$main";

const OP = { reply: 1, query: 2004, message: 2013 };
const FLAG = { checksum: 1, moreToCome: 2 };
const HEADER_BYTES = 16;
export const MESSAGE_BYTES_MAX = 48_000_000;
/** With one more document of 16 MiB it fits into a message, and it cannot exceed the server's 100,000 documents. */
const BATCH_BYTES_MAX = 1_000_000;

/** Whether these are the first bytes of a client. */
export function isMongodb(bytes: Buffer): boolean {
  if (bytes.length <= HEADER_BYTES || bytes.readInt32LE(8) !== 0) return false;
  return [OP.query, OP.message].includes(bytes.readInt32LE(12)) && bytes.readUInt32LE(0) <= MESSAGE_BYTES_MAX;
}

/** The length of the first message; undefined while that is incomplete. Throws RangeError for an impossible one. */
export function lengthOf(bytes: Buffer): number | undefined {
  if (bytes.length < 4) return undefined;
  const length = bytes.readInt32LE(0);
  if (length <= HEADER_BYTES || length > MESSAGE_BYTES_MAX) throw new RangeError("invalid message length");
  return length <= bytes.length ? length : undefined;
}

/** Collects the chunks of a stream, and copies them only when a message is complete. */
export class Framer {
  #chunks: Uint8Array[] = [];
  #size = 0;
  #needed = 4;

  /** The messages that these bytes complete. Throws RangeError as `lengthOf` does. */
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

/** `bytes` is one whole message, and `levels` as for `decode`. Throws RangeError if it is invalid. */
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

/** A request, or the reply to `to`. The array `sequence` goes outside of the body, which may have only 16 MiB. */
export function message(body: Document, to?: Pick<Message, "id" | "isLegacy">, sequence?: string): Buffer {
  const parts = to?.isLegacy ? [Buffer.alloc(16), int32(1), encode(body)] : [int32(0), ...sectionsOf(body, sequence)];
  const length = parts.reduce((sum, part) => sum + part.length, HEADER_BYTES);
  return Buffer.concat([...[length, 0, to?.id ?? 0, to?.isLegacy ? OP.reply : OP.message].map(int32), ...parts]);
}

/** Divides statements among as many commands as they need. */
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

/** A command's name is that of its first field. */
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
