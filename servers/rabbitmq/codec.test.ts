import fc from "fast-check";
import { expect, test } from "vitest";
import { Cursor, encodeTable, integerOf, SCALARS, sized } from "./fields.ts";
import { contentFrames, encodeFrame, frameAt, methodFrame } from "./frames.ts";
import {
  decodeHeader,
  decodeMethod,
  encodeHeader,
  encodeMethod,
  METHODS,
  namesIn,
  PROPERTIES,
  TYPE_OF,
} from "./methods.ts";

const bytes = (minLength: number, maxLength: number) =>
  fc.uint8Array({ minLength, maxLength }).map((each) => Buffer.from(each).toString("latin1"));
const scalars = Object.entries(SCALARS).map(([type, [size]]) =>
  bytes(size ?? 0, size ?? 20).map((value) => ({ type, value })),
);
const { table } = fc.letrec((tie) => ({
  field: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(...scalars),
    fc.array(tie("field"), { maxLength: 3 }).map((value) => ({ type: "A", value })),
    tie("table").map((value) => ({ type: "F", value })),
  ),
  table: fc.array(fc.tuple(bytes(0, 8), tie("field")), { maxLength: 4 }),
}));
const VALUES = {
  bit: fc.boolean(),
  u8: fc.nat(0xff),
  u16: fc.nat(0xffff),
  u32: fc.integer({ min: 0, max: 0xffffffff }),
  u64: fc.maxSafeNat(),
  short: fc.oneof(bytes(0, 10), bytes(255, 255)),
  long: fc.oneof(bytes(0, 10), bytes(300, 300)),
  time: bytes(8, 8),
  table,
};
const fieldsOf = (names: string) => Object.fromEntries(namesIn(names).map((name) => [name, VALUES[TYPE_OF.get(name)]]));
const method = fc.oneof(
  ...Object.entries(METHODS).map(([name, [, , names]]) => fc.record({ ...fieldsOf(names), name: fc.constant(name) })),
);
const properties = fc.record(fieldsOf(PROPERTIES), { requiredKeys: [] });
const hex = (text: string) => Buffer.from(text, "latin1").toString("hex");

test("a frame has the layout of the specification, with its bits in one byte from the lowest", () => {
  const frame = methodFrame(1, "queue.declare", { queue: "q", durable: true, autoDelete: true });
  expect(hex(frame)).toBe("01 0001 0000000d 0032 000a 0000 0171 0a 00000000 ce".replaceAll(" ", ""));
  const header = encodeHeader({ body: "abc", properties: { deliveryMode: 2 } });
  expect(hex(header)).toBe("003c 0000 0000000000000003 1000 02".replaceAll(" ", ""));
});

test("tables, methods and headers are read as they were written", () => {
  fc.assert(fc.property(table, (given) => void expect(new Cursor(encodeTable(given)).table()).toEqual(given)));
  const readsMethod = (given) => void expect(decodeMethod(encodeMethod(given.name, given))).toEqual(given);
  fc.assert(fc.property(method, readsMethod), { numRuns: 500 });
  const readsHeader = (given, body) =>
    void expect(decodeHeader(encodeHeader({ properties: given, body }))).toEqual({
      size: body.length,
      properties: given,
    });
  fc.assert(fc.property(properties, bytes(0, 9), readsHeader));
});

test("a payload that is too short or too long is a RangeError", () => {
  const holds = (given, at) => {
    const payload = encodeMethod(given.name, given);
    for (const changed of [payload.slice(0, at % payload.length), `${payload}\0`])
      expect(() => decodeMethod(changed)).toThrow(RangeError);
  };
  fc.assert(fc.property(method, fc.nat(), holds));
});

test("a changed byte causes no other error than RangeError", () => {
  const payloads = fc.oneof(
    method.map((given) => [decodeMethod, encodeMethod(given.name, given)]),
    properties.map((given) => [decodeHeader, encodeHeader({ properties: given, body: "" })]),
  );
  const holds = ([decode, payload], at, byte) => {
    try {
      decode(payload.slice(0, at % payload.length) + byte + payload.slice((at % payload.length) + 1));
    } catch (error) {
      expect(error).toBeInstanceOf(RangeError);
    }
  };
  fc.assert(fc.property(payloads, fc.nat(), bytes(1, 1), holds), { numRuns: 500 });
});

test("a body is cut into frames within the limit, and none is read before it is complete", () => {
  const holds = (body, bytesMax) => {
    const payloads = [];
    for (let rest = Buffer.from(contentFrames(3, { body, properties: {} }, bytesMax), "latin1"); rest.length > 0; ) {
      const { length, channel, payload } = frameAt(rest, bytesMax);
      expect([channel, length <= bytesMax, frameAt(rest.subarray(0, length - 1))]).toEqual([3, true, undefined]);
      payloads.push(payload);
      rest = rest.subarray(length);
    }
    expect(payloads.slice(1).join("")).toBe(body);
  };
  fc.assert(fc.property(bytes(100, 200), fc.integer({ min: 22, max: 220 }), holds));
});

test("an oversized frame is refused from its head, and nesting is limited", () => {
  expect(() => frameAt(Buffer.from(encodeFrame(3, 1, "x".repeat(5_000)).slice(0, 7), "latin1"), 4_096)).toThrow(
    "frame_too_large",
  );
  const nested = Array.from({ length: 1_000 }).reduce((inner) => sized(`\0F${inner}`, 4), sized("", 4));
  expect(() => new Cursor(nested).table()).toThrow("nested more than 64 deep");
});

test("integers have the sign of their type", () => {
  const ones = (type) => integerOf({ type, value: "\xff".repeat(SCALARS[type][0]) });
  expect([..."bBsuIil"].map(ones)).toEqual([-1, 0xff, -1, 0xffff, -1, 0xffffffff, -1]);
});
