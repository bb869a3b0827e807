/**
 * The binary encoding of Raft messages. With sizes in bytes, a message is the CRC-32 of the rest (4), the version (1),
 * the cluster (4), the kind (1), from (2), to (2), the term (6), and the fields of that kind. The identity of a
 * replica's group (10) may follow.
 */
import type { Codec } from "../../sim/host.ts";
import { ByteReader, type ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32, openChecksum } from "../kit/checksum.ts";
import { BLOB32, U16, U32, U48 } from "../kit/fixed-shapes.ts";
import type { Knob } from "../kit/knob.ts";
import { sealedCodec, withVersion } from "../kit/sealed.ts";
import { checked, FLAG, listOf, type Shape, union } from "../kit/shape.ts";
import { GROUP_ID } from "./group-id.ts";
import type { Entry, Envelope, Message } from "./message.ts";

const VERSION = 2;
/** Size of the header that precedes each message: the checksum, the version and the cluster id. */
const ENVELOPE_BYTES = 9;
const GROUP_BYTES = 10;
export const ENTRY_HEADER_BYTES = 20;
const CONFIGURATION_FLAG = 0x8000_0000;
/** From this size, combining a command's checksum into that of its message or batch is faster than reading it again. */
export const CHECKED_BYTES_MIN: Knob = { value: 4_096 };

/**
 * The encoding of a log entry, with sizes in bytes: index (6), term (6), CRC-32 of the command (4), length (4),
 * command. The highest bit of the length is set if the entry holds a configuration instead of a command.
 */
export const ENTRY: Shape<Entry> = {
  size: (entry) => ENTRY_HEADER_BYTES + entry.data.length,
  write: (writer, entry) => {
    writer.u48(entry.index);
    writer.u48(entry.term);
    writer.u32(entry.checksum);
    writer.u32(entry.isConfiguration === true ? CONFIGURATION_FLAG + entry.data.length : entry.data.length);
    noteChecked(writer, writer.length, entry.data.length, entry.checksum);
    writer.raw(entry.data);
  },
  read: (reader) => {
    const index = reader.u48();
    const term = reader.u48();
    const checksum = reader.u32();
    const length = reader.u32();
    const isConfiguration = length >= CONFIGURATION_FLAG;
    const data = reader.raw(isConfiguration ? length - CONFIGURATION_FLAG : length);
    if (crc32(data) !== checksum) reader.fail(`the command of entry ${index} does not match its checksum.`);
    noteChecked(reader, reader.offset - data.length, data.length, checksum);
    return isConfiguration ? { index, term, data, checksum, isConfiguration } : { index, term, data, checksum };
  },
};

function noteChecked(coder: ByteReader | ByteWriter, offset: number, length: number, checksum: number): void {
  if (length < CHECKED_BYTES_MIN.value) return;
  coder.checkedParts ??= [];
  coder.checkedParts.push({ offset, length, checksum });
}

const HEAD = { from: U16, to: U16, term: U48 };
const VOTE = { ...HEAD, lastIndex: U48, lastTerm: U48, isTransfer: FLAG };
const VOTE_REPLY = { ...HEAD, isGranted: FLAG };
const SNAPSHOT = { snapshotIndex: U48, snapshotTerm: U48, snapshotChecksum: U32, totalBytes: U32 };
const CHUNK = { ...HEAD, ...SNAPSHOT, offset: U32, data: BLOB32 };

const MESSAGE = union<Message>({
  append: { ...HEAD, prevIndex: U48, prevTerm: U48, commit: U48, entries: listOf(ENTRY, U16) },
  "append-reply": { ...HEAD, isSuccess: FLAG, index: U48, hintIndex: U48, hintTerm: U48 },
  heartbeat: { ...HEAD, commit: U48, round: U48 },
  "heartbeat-reply": { ...HEAD, round: U48 },
  vote: VOTE,
  "vote-reply": VOTE_REPLY,
  "pre-vote": VOTE,
  "pre-vote-reply": VOTE_REPLY,
  "snapshot-chunk": CHUNK,
  "snapshot-reply": { ...HEAD, snapshotIndex: U48, nextOffset: U32 },
  "timeout-now": HEAD,
  "read-index": { ...HEAD, context: U48 },
  "read-index-reply": { ...HEAD, context: U48, isConfirmed: FLAG, index: U48 },
  forward: { ...HEAD, context: U48, data: BLOB32 },
  "repair-request": { ...HEAD, index: U48, offset: U32 },
  "repair-chunk": CHUNK,
});

const FIELDS: Shape<Envelope> = {
  size: ({ cluster, message, group }) => U32.size(cluster) + MESSAGE.size(message) + (group ? GROUP_BYTES : 0),
  write: (writer, { cluster, message, group }) => {
    writer.u32(cluster);
    MESSAGE.write(writer, message);
    if (group !== undefined) GROUP_ID.write(writer, group);
  },
  read: (reader) => {
    const cluster = reader.u32();
    const message = MESSAGE.read(reader);
    return reader.remaining === 0 ? { cluster, message } : { cluster, message, group: GROUP_ID.read(reader) };
  },
};

/**
 * The encoding of a message with its cluster id. Decoding rejects an append whose entries do not follow `prevIndex`
 * consecutively.
 */
const ENVELOPE = checked(FIELDS, ({ message }, reader) => {
  if (message.kind !== "append") return;
  let previous = message.prevIndex;
  for (const { index } of message.entries) {
    if (index !== previous + 1) reader.fail(`entry ${index} does not follow ${previous}.`);
    previous = index;
  }
});

/** The encoding of a Raft message without its leading checksum, which `raftCodec` adds. */
export const RAFT_MESSAGE: Shape<Envelope> = withVersion(VERSION, ENVELOPE);

export const raftCodec: Codec<Envelope> = {
  ...sealedCodec(RAFT_MESSAGE, ({ message }) => message.kind),
  decode: (bytes) => {
    const reader = new ByteReader(bytes, CHECKSUM_BYTES);
    try {
      const envelope = RAFT_MESSAGE.read(reader);
      reader.end();
      return envelope;
    } finally {
      // Verify the message last, so that its commands are read once. A wrong checksum replaces any other error.
      openChecksum(bytes, reader.checkedParts);
    }
  },
  // Use a constant for the header's size, because the simulator calls this for every message.
  sizeOf: ({ message, group }) => ENVELOPE_BYTES + MESSAGE.size(message) + (group ? GROUP_BYTES : 0),
};
