import fc from "fast-check";
import { expect, test } from "vitest";
import { bytesOfText } from "../../kit/byte-string.ts";
import { LimitError, SqlError } from "../errors.ts";
import { type CopyFormat, formatOf, lineWriter } from "./format.ts";
import { CopyReader } from "./reader.ts";

const [TEXT, CSV] = ["text", "csv"].map((sval) =>
  formatOf({ options: [{ DefElem: { defname: "format", arg: { String: { sval } } } }] }, []),
);
const formats = fc.constantFrom<CopyFormat>(
  TEXT,
  CSV,
  { ...TEXT, delimiter: "]", nullText: "\\é" },
  { ...CSV, delimiter: "^", quote: "'", escape: "\\", nullText: "N" },
);
const texts = fc.string({ unit: fc.constantFrom(...'\\\\\\..""\',^]\t\r\n\b N0xé😀'), maxLength: 6 });
const sizes = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1 });

function read(format: CopyFormat, data: string, chunkSizes: readonly number[]): (string | null)[][] {
  const [reader, bytes, chunks] = [new CopyReader(format), bytesOfText(data), [] as string[]];
  for (let at = 0; at < bytes.length; at += chunks.at(-1)!.length)
    chunks.push(bytes.slice(at, at + chunkSizes[chunks.length % chunkSizes.length]!));
  return [...chunks, null].flatMap((chunk) => Array.from(reader.lines(chunk), (line) => reader.fields(line)));
}

test("what COPY writes is read back, in any chunks and with any line ending", () => {
  const tables = fc.array(fc.array(fc.option(texts), { minLength: 1, maxLength: 3 }), { maxLength: 5 });
  const endings = fc.constantFrom("\n", "\r\n", "\r");
  fc.assert(
    fc.property(formats, tables, sizes, endings, fc.boolean(), (format, rows, chunkSizes, ending, hasMarker) => {
      const lines = rows.map((row) => lineWriter(format)(row).slice(0, -1) + ending);
      expect(read(format, lines.join("") + (hasMarker ? `\\.${ending}ignored` : ""), chunkSizes)).toEqual(rows);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});

test("any input gives rows or an SQL error, and the same in any chunks", () => {
  const outcome = (...input: Parameters<typeof read>) => {
    try {
      return read(...input);
    } catch (error) {
      if (error instanceof SqlError) return error.code;
      throw error;
    }
  };
  fc.assert(
    fc.property(formats, fc.array(texts), sizes, (format, parts, chunkSizes) => {
      expect(outcome(format, parts.join(""), chunkSizes)).toEqual(outcome(format, parts.join(""), [Infinity]));
    }),
    { seed: 1, numRuns: 1_000 },
  );
});

test("a line without an end is refused at its limit", () => {
  expect(() => read(CSV, `"${"a".repeat(5 << 20)}`, [1 << 16])).toThrow(LimitError);
});
