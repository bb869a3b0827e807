import fc from "fast-check";
import { expect, test } from "vitest";
import { crc32, sealChecksum } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { sealedFrame, streamFrame } from "../kit/frame.ts";
import { VersionError } from "../kit/sealed.ts";
import { RAFT_MESSAGE, raftCodec } from "./codec.ts";
import type { Entry, Envelope, Message } from "./message.ts";
import { decodeBatch, encodeBatch } from "./wal-format.ts";

const u48 = fc.integer({ min: 0, max: 281_474_976_710_655 });
const u32 = fc.integer({ min: 0, max: 4_294_967_295 });
const u16 = fc.integer({ min: 0, max: 65_535 });
const bytes = fc.uint8Array({ maxLength: 40 });
const head = { from: u16, to: u16, term: u48 };

function entriesAfter(prevIndex: number, commands: readonly Uint8Array[], term: number): Entry[] {
  return commands.map((data, i) => ({ index: prevIndex + 1 + i, term, data, checksum: crc32(data) }));
}

const anyMessage: fc.Arbitrary<Message> = fc.oneof(
  fc
    .record({
      ...head,
      prevIndex: fc.integer({ min: 0, max: 1e12 }),
      prevTerm: u48,
      commit: u48,
      commands: fc.array(bytes, { maxLength: 4 }),
    })
    .map(
      ({ commands, ...rest }): Message => ({
        kind: "append",
        ...rest,
        entries: entriesAfter(rest.prevIndex, commands, rest.term),
      }),
    ),
  fc.record({
    kind: fc.constant("append-reply" as const),
    ...head,
    isSuccess: fc.boolean(),
    index: u48,
    hintIndex: u48,
    hintTerm: u48,
  }),
  fc.record({ kind: fc.constant("forward" as const), ...head, context: u48, data: bytes }),
  fc.record({ kind: fc.constant("repair-request" as const), ...head, index: u48, offset: u32 }),
  fc.record({ kind: fc.constant("heartbeat" as const), ...head, commit: u48, round: u48 }),
  fc.record({ kind: fc.constant("heartbeat-reply" as const), ...head, round: u48 }),
  fc.record({
    kind: fc.constantFrom("vote" as const, "pre-vote" as const),
    ...head,
    lastIndex: u48,
    lastTerm: u48,
    isTransfer: fc.boolean(),
  }),
  fc.record({
    kind: fc.constantFrom("vote-reply" as const, "pre-vote-reply" as const),
    ...head,
    isGranted: fc.boolean(),
  }),
  fc.record({
    kind: fc.constantFrom("snapshot-chunk" as const, "repair-chunk" as const),
    ...head,
    snapshotIndex: u48,
    snapshotTerm: u48,
    snapshotChecksum: u32,
    totalBytes: u32,
    offset: u32,
    data: bytes,
  }),
  fc.record({ kind: fc.constant("snapshot-reply" as const), ...head, snapshotIndex: u48, nextOffset: u32 }),
  fc.record({ kind: fc.constant("timeout-now" as const), ...head }),
  fc.record({ kind: fc.constant("read-index" as const), ...head, context: u48 }),
  fc.record({
    kind: fc.constant("read-index-reply" as const),
    ...head,
    context: u48,
    isConfirmed: fc.boolean(),
    index: u48,
  }),
);

const envelope: fc.Arbitrary<Envelope> = fc.record({ cluster: u32, message: anyMessage });

test("every message comes back from its bytes, and sizeOf is their number", () => {
  fc.assert(
    fc.property(envelope, (sent) => {
      const encoded = raftCodec.encode(sent);
      expect(raftCodec.sizeOf?.(sent)).toBe(encoded.length);
      expect(raftCodec.decode(encoded)).toEqual(sent);
    }),
    { numRuns: 500 },
  );
});

test("one to three flipped bits are always noticed", () => {
  fc.assert(
    fc.property(envelope, fc.uniqueArray(fc.nat(1_000_000), { minLength: 1, maxLength: 3 }), (sent, picks) => {
      const encoded = raftCodec.encode(sent);
      const bits = new Set(picks.map((pick) => pick % (encoded.length * 8)));
      for (const bit of bits) encoded[bit >> 3]! ^= 1 << (bit & 7);
      expect(() => raftCodec.decode(encoded)).toThrow(DecodeError);
    }),
    { numRuns: 500 },
  );
});

test("a cut or lengthened message is refused", () => {
  fc.assert(
    fc.property(envelope, fc.nat(200), (sent, cut) => {
      const encoded = raftCodec.encode(sent);
      expect(() => raftCodec.decode(encoded.subarray(0, cut % encoded.length))).toThrow(DecodeError);
      expect(() => raftCodec.decode(Uint8Array.from([...encoded, 0]))).toThrow(DecodeError);
    }),
    { numRuns: 300 },
  );
});

/** Entries on both sides of the size from which their checksums are combined into that of a message or batch. */
const longEntries = fc
  .array(fc.oneof(fc.nat(40), fc.integer({ min: 4_090, max: 9_000 })), { minLength: 1, maxLength: 4 })
  .map((lengths) => lengths.map((length) => new Uint8Array(length).map((_, i) => i * length + (i >> 8))))
  .map((commands) => entriesAfter(0, commands, 1));

function appendOf(entries: readonly Entry[]): Envelope {
  return {
    cluster: 1,
    message: { kind: "append", from: 1, to: 2, term: 1, prevIndex: 0, prevTerm: 0, commit: 0, entries },
  };
}

test("a frame with long entries has the checksum of all its bytes, and a flipped bit is reported as a wrong one", () => {
  fc.assert(
    fc.property(longEntries, fc.oneof(fc.nat(60), fc.nat()), (entries, pick) => {
      const encoded = sealChecksum(raftCodec.encode(appendOf(entries)));
      expect(Buffer.compare(sealedFrame(RAFT_MESSAGE, appendOf(entries)), streamFrame(encoded))).toBe(0);
      const decoded = raftCodec.decode(encoded);
      const expected = encoded.slice();
      encoded[pick % encoded.length] ^= 1 << (pick & 7);
      expect(() => raftCodec.decode(encoded)).toThrow("the checksum is wrong");
      // A connection reuses the memory of its frames.
      encoded.fill(0);
      expect(Buffer.compare(raftCodec.encode(decoded), expected)).toBe(0);
    }),
  );
});

test("an intact message is refused if its version is unknown, or if a long command does not match its checksum", () => {
  const encoded = raftCodec.encode(appendOf(entriesAfter(0, [new Uint8Array(5_000)], 1)));
  expect(() => raftCodec.decode(sealChecksum(encoded.with(4, 9)))).toThrow(VersionError);
  expect(() => raftCodec.decode(sealChecksum(encoded.with(-1, 1)))).toThrow("entry 1 does not match its checksum");
});

test("a batch of the log with long entries is intact, and is the same in a used buffer", () => {
  const head = { segment: 1, number: 1, syncedBytes: 0, isCheckpoint: false, term: 1, vote: 0, commit: 0 };
  fc.assert(
    fc.property(longEntries, (entries) => {
      const batch = { ...head, baseIndex: 0, baseTerm: 0, lastIndexBefore: 0, entries };
      const encoded = encodeBatch(batch, (length) => new Uint8Array(length).fill(0xff));
      expect(decodeBatch(encoded, 0)?.end).toBe(encoded.length);
      expect(Buffer.compare(encoded, encodeBatch(batch))).toBe(0);
    }),
  );
});
