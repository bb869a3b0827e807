import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { UsageError } from "../command/errors.ts";
import { decodeText } from "./text-decoder.ts";
import { extensionOf, MIB, readTextFile } from "./text-file.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-text-"));
afterAll(() => fs.rmSync(folder, { recursive: true }));

function read(bytes: Uint8Array, options = {}) {
  const file = path.join(folder, "input.txt");
  fs.writeFileSync(file, bytes);
  return readTextFile(file, { bytesMax: MIB, ...options });
}

const ENCODERS = [
  (text: string) => Buffer.from(text),
  (text: string) => Buffer.from(`\uFEFF${text}`),
  (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le"),
  (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
];

test("every encoding, line ending and chunk size gives the same text", () => {
  const texts = fc.string({ unit: fc.constantFrom("a", " ", "\n", "ö", "€", "😀", "\uFFFD") });
  const endings = fc.constantFrom("\n", "\r\n", "\r");
  fc.assert(
    fc.property(
      texts,
      endings,
      fc.constantFrom(...ENCODERS),
      fc.integer({ min: 1, max: 9 }),
      (text, end, encode, n) => {
        const bytes = encode(text.replaceAll("\n", end));
        const chunks = Array.from({ length: Math.ceil(bytes.length / n) }, (_, i) => bytes.subarray(i * n, i * n + n));
        expect([...decodeText(chunks)].join("")).toBe(text);
      },
    ),
    { seed: 1, numRuns: 2000 },
  );
});

test.each([
  [Buffer.from("a\r\nb\rMöller", "latin1"), "line 3: expected text in UTF-8, found a byte that is not UTF-8"],
  [Buffer.from("a\n€").subarray(0, -1), "line 2: expected text in UTF-8, found a byte that is not UTF-8"],
  [Buffer.from("abc", "utf16le"), "line 1: expected text in UTF-8, found a zero byte"],
  [Buffer.from("\uFEFFa\n\uD83Dx", "utf16le"), "line 2: expected text in UTF-8, found UTF-16 with half a character"],
  [Buffer.from("\uFEFFa\nb", "utf16le").subarray(0, -1), "line 2: expected text in UTF-8, found UTF-16 with half"],
  [Buffer.from("fffe000061000000", "hex"), "line 1: expected text in UTF-8, found UTF-32"],
])("an unreadable file is refused with its line (%#)", (bytes, message) => {
  expect(() => read(bytes)).toThrow(UsageError);
  expect(() => read(bytes)).toThrow(message);
});

test("escaped invalid bytes stay distinct, and valid characters next to them stay whole", () => {
  const bytes = Buffer.concat([Buffer.from("öü", "latin1"), Buffer.from("€")]);
  expect(read(bytes, { escapesInvalidBytes: true })).toBe("\uDCF6\uDCFC€");
});

test("a file at the size limit is read, and a larger one is refused", () => {
  expect(read(Buffer.alloc(MIB, "a"))).toHaveLength(MIB);
  expect(() => read(Buffer.alloc(MIB + 1, "a"))).toThrow("is larger than the limit of 1 MiB");
});

test("a folder and a missing file are usage errors", () => {
  expect(() => readTextFile(folder, { bytesMax: MIB })).toThrow("is a folder; a file is expected.");
  expect(() => readTextFile(path.join(folder, "absent"), { bytesMax: MIB })).toThrow("cannot be read: ENOENT.");
});

test("the extension is the same in any letter case", () => {
  expect(["a.JSON", "b.Tla", "c"].map(extensionOf)).toEqual([".json", ".tla", ""]);
});
