import fc from "fast-check";
import { expect, test } from "vitest";
import { DecodeError } from "../kit/decode-error.ts";
import { TEXT32 } from "../kit/fixed-shapes.ts";
import { decode, encode } from "../kit/shape.ts";
import { Chunks } from "../raft/chunks.ts";
import { decodeAtOnce, PieceReader } from "../raft/pieces.ts";
import { COMMANDS, type Write } from "./command.ts";
import { type KvMessage, type KvSubject, kvCodec } from "./protocol.ts";
import { applyWrite, emptyStore, STORE_CODEC, STORE_PIECES } from "./store.ts";
import { isSameValue, LONG_BYTES, textOfValue, VALUE, valueOfText } from "./value.ts";

const u48 = fc.integer({ min: 0, max: 281_474_976_710_655 });
const text = fc.string({ unit: "grapheme", maxLength: 12 });
/** Texts of any kind, also with lone surrogates, around the length at which a value stays encoded. */
const longText = fc
  .tuple(fc.constantFrom("a", "é", "語", "😀", "\ufeff", "\ud800", "\udc00"), fc.integer({ min: 120, max: 520 }), text)
  .map(([unit, count, end]) => unit.repeat(count) + end);
const value = fc.oneof(text, longText).map(valueOfText);
const write: fc.Arbitrary<Write> = fc.oneof(
  fc.record({ f: fc.constant("put" as const), key: text, value }),
  fc.record({ f: fc.constant("delete" as const), key: text }),
  fc.record({ f: fc.constant("cas" as const), key: text, value: fc.tuple(fc.option(value), value) }),
);
const subject: fc.Arbitrary<KvSubject> = fc.oneof(
  fc.record({ kind: fc.constant("register" as const), client: text, registration: u48 }),
  fc.record({ kind: fc.constant("write" as const), session: u48, sequence: u48 }),
  fc.record({ kind: fc.constant("get" as const), key: text }),
);
const admin: fc.Arbitrary<KvMessage> = fc.oneof(
  fc.record({ kind: fc.constant("admin"), method: fc.constantFrom("status", "backup"), name: text, timeoutUs: u48 }),
  fc.record({ kind: fc.constant("admin-reply"), json: text, bytes: fc.uint8Array() }),
);
const message: fc.Arbitrary<KvMessage> = fc.oneof(
  admin,
  fc.record({ kind: fc.constant("register" as const), request: u48, registration: u48 }),
  fc.record({ kind: fc.constant("get" as const), request: u48, key: text, isStaleOk: fc.boolean() }),
  fc.record({ kind: fc.constant("write" as const), request: u48, session: u48, sequence: u48, write }),
  fc.record({
    kind: fc.constant("reply" as const),
    request: u48,
    status: fc.constantFrom(
      "ok" as const,
      "not-leader" as const,
      "unknown-session" as const,
      "stale-sequence" as const,
      "retry" as const,
    ),
    subject: fc.option(subject),
    value: fc.option(value),
    isSwapped: fc.boolean(),
    session: u48,
    leader: fc.integer({ min: 0, max: 65_535 }),
  }),
);
const command = fc.record({
  from: fc.nat(65_535),
  number: u48,
  client: u48.map(String),
  sequence: u48,
  command: write,
});

test("every message comes back from its bytes, and sizeOf is their number", () => {
  fc.assert(
    fc.property(message, (sent) => {
      const encoded = kvCodec.encode(sent);
      expect(kvCodec.sizeOf?.(sent)).toBe(encoded.length);
      expect(kvCodec.decode(encoded)).toEqual(sent);
    }),
    { numRuns: 400 },
  );
});

test("flipped bits and cut messages are always noticed", () => {
  fc.assert(
    fc.property(message, fc.nat(1_000_000), (sent, pick) => {
      const encoded = kvCodec.encode(sent);
      expect(() => kvCodec.decode(encoded.subarray(0, pick % encoded.length))).toThrow(DecodeError);
      const bit = pick % (encoded.length * 8);
      encoded[bit >> 3]! ^= 1 << (bit & 7);
      expect(() => kvCodec.decode(encoded)).toThrow(DecodeError);
    }),
    { numRuns: 400 },
  );
});

test("every command comes back from its bytes", () => {
  fc.assert(
    fc.property(command, (sent) => {
      expect(COMMANDS.decode(COMMANDS.encode(sent))).toEqual(sent);
    }),
    { numRuns: 400 },
  );
});

test("a snapshot in pieces has the store as it was at the start, whatever is written meanwhile", () => {
  fc.assert(
    fc.property(fc.array(write), fc.array(write), fc.integer({ min: 1, max: 50 }), (before, during, pieceBytes) => {
      const store = emptyStore();
      for (const each of before) applyWrite(store, each);
      const expected = structuredClone(store);
      const pieces = STORE_PIECES.encode(store, pieceBytes);
      for (const each of during) applyWrite(store, each);
      for (const key of store.values.keys()) store.values.set(key, "changed");
      const blocks = [...new Chunks([...pieces]).blocks(pieceBytes)];
      expect(decodeAtOnce(STORE_PIECES.decode(new PieceReader()), blocks)).toEqual(expected);
    }),
  );
});

test("a store comes back from its snapshot", () => {
  const session = fc.record({ sequence: u48, isSwapped: fc.boolean() }, { noNullPrototype: true });
  fc.assert(
    fc.property(fc.array(write), fc.array(fc.tuple(u48, session)), (writes, sessions) => {
      const store = { ...emptyStore(), earlierSessions: new Map(sessions) };
      for (const each of writes) applyWrite(store, each);
      expect(STORE_CODEC.decode(STORE_CODEC.encode(store))).toEqual(store);
    }),
  );
});

test("types of messages come from a small fixed set", () => {
  const types = new Set(fc.sample(message, 300).map((sample) => kvCodec.typeOf(sample)));
  expect([...types].sort((a, b) => (a < b ? -1 : 1))).toEqual([
    "kv-admin",
    "kv-admin-reply",
    "kv-cas",
    "kv-delete",
    "kv-get",
    "kv-put",
    "kv-register",
    "kv-reply",
  ]);
});

test("a value has the bytes of its text, and equals only the values of the same text", () => {
  fc.assert(
    fc.property(longText, longText, (one, other) => {
      const read = decode(VALUE, encode(TEXT32, one));
      expect([encode(VALUE, valueOfText(one)), textOfValue(read)]).toEqual([encode(TEXT32, one), one]);
      expect(isSameValue(read, valueOfText(one))).toBe(true);
      for (const text of [other, `${one.slice(0, -1)}b`])
        expect(isSameValue(read, valueOfText(text))).toBe(one === text);
    }),
  );
});

test.each([[[0xff]], [[0xc3]], [[0xc0, 0x80]], [[0xed, 0xa0, 0x80, 0xed, 0xb0, 0x80]]])(
  "a long value that ends in %j is refused, although it is not decoded",
  (end) => {
    const bytes = encode(VALUE, Uint8Array.of(...Array(LONG_BYTES.value).fill(0x61), ...end));
    expect(() => decode(VALUE, bytes)).toThrow(DecodeError);
  },
);

test("the store keeps a long value in the memory of its log entry", () => {
  const command = { f: "put", key: "k", value: valueOfText("語".repeat(400)) };
  const data = COMMANDS.encode({ from: 1, number: 1, client: "1", sequence: 1, command });
  const store = emptyStore();
  applyWrite(store, COMMANDS.decode(data).command);
  expect(store.values.get("k").buffer).toBe(data.buffer);
});
