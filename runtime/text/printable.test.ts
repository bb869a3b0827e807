import { execFileSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { escapeCommands, maskArguments, printable } from "./printable.ts";
import { shellFlag, shellPath, shellWord } from "./shell.ts";

const PIECES = ["\u001b[2J", "\u009b", "\r", "\n", "\u202e", "\u2028", " ", "\u00a0", ":", "::", "##[", "##vso["];
const SHELL = ["'", '"', "\\", "$(false)", "`false`", "!", "~", "*", "=", "-", "a", "ö", "😀"];
const texts = fc.string({ unit: fc.constantFrom(...PIECES, ...SHELL), maxLength: 8 });

test("printed text has no control character and no workflow command", () => {
  fc.assert(
    fc.property(texts, (text) => {
      const printed = printable(text);
      expect(printed.replaceAll("\n", "")).not.toMatch(/[\p{Cc}\u202e\u2028]|##(vso)?\[/u);
      expect(printed.split("\n").filter((line) => line.trimStart().startsWith("::"))).toEqual([]);
      expect(printable(printed)).toBe(printed);
    }),
    { seed: 1, numRuns: 1000 },
  );
});

test("a printed JSON document keeps its value", () => {
  fc.assert(
    fc.property(fc.dictionary(texts, texts), (value) => {
      expect(JSON.parse(escapeCommands(JSON.stringify(value, null, 2)))).toEqual(value);
    }),
    { seed: 1, numRuns: 200 },
  );
});

test.each([
  ["at postgres://app:s3cret@db:5432/x.", "at postgres://app:***@db:5432/x."],
  ["redis://:p@ss:w0rd@cache", "redis://:***@cache"],
  ["redis://cache/9?db=1&password=s3cret&x=2", "redis://cache/9?db=1&password=***&x=2"],
  ["postgres://u:ab/s3cret@h/db", "postgres://u:***@h/db"],
  ["cut at amqp://app:s3c…", "cut at amqp://app:***…"],
  ['{"a":"http://h:80","b":"me@example.com"}', '{"a":"http://h:80","b":"me@example.com"}'],
  ["http://h:8080/@scope http://h:80… http://[::1]:80...", "http://h:8080/@scope http://h:80… http://[::1]:80..."],
])("%s is printed as %s", (text, printed) => {
  expect(printable(text)).toBe(printed);
});

test.each([
  ["ci:s3cret@host", "ci:***@host"],
  ["redis://ci:s3/cret@host", "redis://ci:***@host"],
  ["redis://ci@host", "redis://ci@host"],
])("the argument %s is repeated as %s", (word, printed) => {
  expect(maskArguments(`Unknown argument: ${word}.`, ["work", word])).toBe(`Unknown argument: ${printed}.`);
});

test("bash reads each printed word as the original text", () => {
  const words = fc.sample(texts, { seed: 1, numRuns: 500 });
  const script = printable(`printf '%s\\0' ${words.map(shellWord).join(" ")}`);
  expect(execFileSync("bash", ["-c", script], { encoding: "utf8" }).split("\0").slice(0, -1)).toEqual(words);
});

test("a value or a path that starts with a hyphen is not read as a flag", () => {
  expect([shellFlag("--seed", "-x"), shellFlag("--seed", "x"), shellPath("-a.json")]).toEqual([
    "--seed=-x",
    "--seed x",
    "./-a.json",
  ]);
});
