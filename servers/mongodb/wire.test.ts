import fc from "fast-check";
import { expect, test } from "vitest";
import { binary, date, decode, document, encode, long } from "./bson.ts";
import { bsonOf, jsonOf } from "./json.ts";
import { commandText, replyText } from "./text.ts";
import { batchesOf, Framer, isMongodb, message, parse } from "./wire.ts";

const SEEDED = { seed: 1, numRuns: 200 };
const name = fc.oneof(fc.string({ unit: "grapheme" }), fc.nat(3).map(String), fc.constant("__proto__"));
const { documents } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(fc.constant(null), fc.boolean(), fc.integer(), fc.string({ unit: "binary" })),
    fc.oneof(
      fc.maxSafeInteger().map(long),
      fc.nat().map(date),
      fc.string().map((text) => binary(Buffer.from(text))),
    ),
    fc.array(tie("value"), { maxLength: 3 }),
    tie("documents"),
  ),
  documents: fc.array(fc.tuple(name, tie("value")), { maxLength: 4 }).map((fields) => new Map(fields)),
}));

test("reads and writes the example of the BSON specification", () => {
  const bytes = Buffer.from(
    "310000000442534f4e002600000002300008000000617765736f6d65000131003333333333331440103200c20700000000",
    "hex",
  );
  expect(jsonOf(decode(bytes))).toEqual({ BSON: ["awesome", 5.05, 1986] });
  expect(encode(bsonOf({ BSON: ["awesome", 5.05, 1986] }))).toEqual(bytes);
});

test("a document keeps its bytes, however deep it is decoded", () => {
  const holds = (fields, levels) => {
    expect(decode(encode(fields))).toEqual(fields);
    expect(encode(decode(encode(fields), levels))).toEqual(encode(fields));
  };
  fc.assert(fc.property(documents, fc.nat(3), holds), SEEDED);
});

test("messages survive any chunking, with a document sequence", () => {
  const holds = (list, size) => {
    const body = document({ insert: "c", $db: "d", documents: list });
    const bytes = Buffer.concat([message(body), message(body, undefined, "documents")]);
    const [framer, found] = [new Framer(), []];
    for (let at = 0; at < bytes.length; at += size) found.push(...framer.add(bytes.subarray(at, at + size)));
    expect([isMongodb(bytes), ...found.map((each) => parse(each).body)]).toEqual([true, body, body]);
  };
  fc.assert(fc.property(fc.array(documents, { maxLength: 3 }), fc.integer({ min: 1, max: 40 }), holds), SEEDED);
});

test("a damaged message has a text, or throws RangeError", () => {
  const holds = (list, changes) => {
    const bytes = message(document({ update: "c", q: list, updates: list }), undefined, "updates");
    for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
    try {
      const { body } = parse(bytes);
      expect([typeof commandText(body), typeof replyText("find", body)]).toEqual(["string", "string"]);
    } catch (error) {
      expect(error.name).toBe("RangeError");
    }
  };
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 });
  fc.assert(fc.property(fc.array(documents, { maxLength: 2 }), changes, holds), { ...SEEDED, numRuns: 2_000 });
});

test.each([
  [19, "39300000000000000000000000003c30", "123.45"],
  [19, "010000000000000000000000000038b0", "-0.0001"],
  [19, "01000000000000000000000000004630", "1E3"],
  [19, "0000000000000000000000000000007c", "NaN"],
  [18, "ffffffffffffff7f", "9223372036854775807"],
  [9, "e803000000000000", "1970-01-01T00:00:01.000Z"],
  [1, "000000000000f07f", "Infinity"],
  [11, "612b006900", "/a+/i"],
])("type %i with the bytes %s is %s", (type, hex, text) => {
  expect(jsonOf({ type, bytes: Buffer.from(hex, "hex") })).toBe(text);
});

test("ids and dates are read from Extended JSON, and invalid ones are rejected", () => {
  const id = "0123456789abcdef01234567";
  expect(jsonOf(bsonOf([{ $oid: id }, { $date: "2030-01-01" }]))).toEqual([id, "2030-01-01T00:00:00.000Z"]);
  for (const each of [{ $oid: "1" }, { $date: "2030-01-01T00:00" }, { $date: "soon" }, { "a\0": 1 }])
    expect(() => bsonOf(each)).toThrow(RangeError);
});

test("batches keep the order, and stay far below the limit of a message", () => {
  const all = [1, 2, 3, 4, 5].map((i) => document({ i, text: "x".repeat(600_000) }));
  expect(batchesOf(all).map((batch) => batch.map((each) => each.get("i")))).toEqual([[1, 2], [3, 4], [5]]);
});
