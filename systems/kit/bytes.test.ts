import fc from "fast-check";
import { expect, it } from "vitest";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { DecodeError } from "./decode-error.ts";
import { sizeOfText, sizeOfText32 } from "./sizes.ts";
import { compareText } from "./text.ts";

// The unit "binary" of fast-check has the same range, but spends a second on a table of all code points.
const codePoint = fc
  .oneof(fc.integer({ min: 0, max: 0xd7ff }), fc.integer({ min: 0xe000, max: 0x10ffff }))
  .map((code) => String.fromCodePoint(code));

it("reads back any text, short or long, ASCII or not", () => {
  const text = fc.oneof(
    fc.string({ maxLength: 80 }),
    fc.string({ unit: codePoint, maxLength: 80 }),
    fc.constantFrom("\ud800", "a\udc00b", "\ud83dé"), // halves of surrogate pairs
    fc.constantFrom("\ufeff", "é", "😀", "\ud800", "\udc00").map((part) => `${part}${"x".repeat(300)}${part}`),
    fc.nat(5_000).map((length) => "seedbed ".repeat(length).slice(0, length)),
  );
  fc.assert(
    fc.property(fc.array(text, { maxLength: 5 }), (values) => {
      const writer = new ByteWriter();
      for (const value of values) {
        writer.text(value);
        writer.text32(value);
      }
      const bytes = writer.finish();
      expect(bytes.length).toBe(values.reduce((sum, value) => sum + sizeOfText(value) + sizeOfText32(value), 0));
      const reader = new ByteReader(bytes);
      for (const value of values) expect([reader.text("a text"), reader.text32()]).toEqual([value, value]);
      reader.end();
    }),
  );
});

it("writes a name once, however many there are", () => {
  fc.assert(
    fc.property(fc.array(fc.nat(30), { maxLength: 100 }), (numbers) => {
      const names = numbers.map((number) => `actor${number}`);
      const writer = new ByteWriter();
      for (const name of names) writer.name(name);
      const bytes = writer.finish();
      const sizes = [...new Set(names)].reduce((sum, name) => sum + 1 + name.length, 0);
      expect(bytes.length).toBe(names.length + sizes);
      const reader = new ByteReader(bytes);
      expect(names.map(() => reader.name("a name"))).toEqual(names);
    }),
  );
});

it("refuses a name that is written out twice, among few names and among many", () => {
  for (const count of [1, 7, 8, 9, 40]) {
    const writer = new ByteWriter();
    for (let i = 0; i < count; i++) writer.name(`actor${i}`);
    writer.uint(count);
    writer.text("actor0");
    const reader = new ByteReader(writer.finish());
    for (let i = 0; i < count; i++) reader.name("a name");
    expect(() => reader.name("a name")).toThrow("is written out twice");
  }
});

it("reads back floats between other things, across the growth of the buffer", () => {
  fc.assert(
    fc.property(fc.array(fc.double({ noNaN: true }), { maxLength: 40 }), (values) => {
      const writer = new ByteWriter(1);
      for (const value of values) {
        writer.byte(7);
        writer.float(value);
      }
      const reader = new ByteReader(writer.finish());
      for (const value of values) {
        expect(reader.byte("a byte")).toBe(7);
        expect(Object.is(reader.float("a float"), value)).toBe(true);
      }
    }),
  );
});

it("reads back numbers of a fixed width up to their limits, and refuses to write what is beyond", () => {
  const limits = { u16: 2 ** 16 - 1, u32: 2 ** 32 - 1, u48: 2 ** 48 - 1, u64: Number.MAX_SAFE_INTEGER } as const;
  for (const width of ["u16", "u32", "u48", "u64"] as const) {
    fc.assert(
      fc.property(fc.maxSafeNat(), (drawn) => {
        for (const value of [drawn % (limits[width] + 1), limits[width], 0]) {
          const writer = new ByteWriter(1);
          writer[width](value);
          const bytes = writer.finish();
          expect(bytes.length * 8).toBe(Number(width.slice(1)));
          expect(new ByteReader(bytes)[width]()).toBe(value);
          expect(() => new ByteReader(bytes.subarray(1))[width]()).toThrow(DecodeError);
        }
      }),
    );
  }
  for (const width of ["u48", "u64"] as const) {
    for (const value of [limits[width] + 1, -1, Number.NaN]) {
      expect(() => new ByteWriter()[width](value)).toThrow(RangeError);
    }
  }
});

it("what was finished does not change when more is written, whether the buffer was full or not", () => {
  for (const lengthFirst of [1, 2, 3]) {
    const writer = new ByteWriter(lengthFirst);
    writer.u16(0x0102);
    const first = writer.finish();
    writer.u16(0x0304);
    expect([...first]).toEqual([1, 2]);
    expect([...writer.finish()]).toEqual([1, 2, 3, 4]);
  }
});

it("orders texts by code point after a common prefix of any length", () => {
  for (const length of [0, 32, 33, 100]) {
    const texts = ["", "a", "ab", "é", "\uffff", "😀"].map((end) => "k".repeat(length) + end);
    for (const [i, a] of texts.entries())
      for (const [j, b] of texts.entries()) expect(Math.sign(compareText(a, b))).toBe(Math.sign(i - j));
  }
});

it("rawOrView shares only a part that fills almost all of its buffer", () => {
  const input = Uint8Array.from({ length: 40_000 }, (_, i) => i % 251);
  const read = (length: number) => new ByteReader(input.subarray(3), 2).rawOrView(length);
  for (const length of [100, 20_000, 39_995]) {
    expect(Buffer.compare(read(length), input.subarray(5, 5 + length))).toBe(0);
    expect(read(length).buffer === input.buffer).toBe(length === 39_995);
  }
  expect(() => read(39_996)).toThrow("only 39995 follow");
});
