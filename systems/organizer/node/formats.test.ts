import fc from "fast-check";
import { expect, test } from "vitest";
import { device, linesOf } from "../devices.fixture.ts";
import { readJson, writeJson } from "./json.ts";
import { readMarkdown, writeMarkdown } from "./markdown.ts";
import { OUTLINES } from "./outlines.fixture.ts";

const RUNS = { seed: 1, numRuns: 500 };
const shapeOf = (text: string): string[] =>
  readMarkdown(text).map(
    ({ depth, status, text }) => `${".".repeat(depth!)}${status === "note" ? "" : `${status} `}${text}`,
  );

test("Markdown that was exported imports as the same notes", () => {
  const property = fc.property(OUTLINES, (visits) => {
    const expected = visits.map(({ depth, note: { text, status } }) => ({ depth, text, status }));
    expect(readMarkdown(writeMarkdown(visits))).toEqual(expected);
  });
  fc.assert(property, RUNS);
});

test("JSON that was exported imports as the same notes", () => {
  const property = fc.property(OUTLINES, (visits) => {
    const expected = visits.map(({ depth, note: { ops: _, ...note } }) => ({ depth, ...note }));
    expect(readJson(writeJson(visits), "f")).toEqual(expected);
  });
  fc.assert(property, { ...RUNS, numRuns: 100 });
});

test("any text is an outline in which each note has a parent", () => {
  const property = fc.property(OUTLINES, (visits) => {
    const notes = readMarkdown(visits.map(({ note }) => note.text).join("\n"));
    return notes.every(({ depth }, i) => depth! <= (notes[i - 1]?.depth ?? -1) + 1);
  });
  fc.assert(property, RUNS);
});

const PLAIN = "- a\n  - [ ] b\n    - [x] c\n  - d\n- e\n";
const SHAPE = ["a", ".open b", "..0 c", ".d", "e"];

test.each([
  ["two spaces", PLAIN],
  ["four spaces", PLAIN.replaceAll("  ", "    ")],
  ["tabs", PLAIN.replaceAll("  ", "\t")],
  ["tabs and spaces", "- a\n\t- [ ] b\n        - [X] c\n    - d\n- e"],
  ["mixed bullets", "* a\n  + [ ] b\n    • [x] c\n  -\td\n*   e"],
  ["numbers", "1. a\n   1) [ ] b\n      1. [x] c\n   2) d\n2. e"],
  ["CRLF and trailing spaces", PLAIN.replaceAll("\n", "  \r\n")],
  ["CR", PLAIN.replaceAll("\n", "\r")],
  ["blank lines", `\n${PLAIN.replaceAll("\n", "\n\n")}`],
  ["an indented whole", PLAIN.replace(/^(?=.)/gm, "    ")],
])("an outline with %s imports alike", (_, text) => {
  expect(shapeOf(text)).toEqual(SHAPE);
});

test.each(["# Title\n", "## Title ##\n\n", "Title\n=====\n", "Title\n\n", "Title\n"])(
  "the title %j becomes the parent of the same outline",
  (title) => expect(shapeOf(title + PLAIN)).toEqual(["Title", ...SHAPE.map((line) => `.${line}`)]),
);

test("headings nest, and paragraphs and code stay text", () => {
  const text =
    "# A\n\nintro\ngoes on\n\n## B\n- x\n  more\n\n  ```\n  - code\n  ```\n  - y\n\n  after\n\n---\n# C\n#tag";
  expect(shapeOf(text)).toEqual([
    "A",
    ".intro\ngoes on",
    ".B",
    "..x\nmore\n\n```\n- code\n```",
    "...y",
    "...after",
    "C",
    ".#tag",
  ]);
});

test.each([
  [writeMarkdown, readMarkdown],
  [writeJson, (text: string) => readJson(text, "f")],
])("an imported link leads to the imported copy of its target", async (write, read) => {
  const { notebook } = await device("a");
  const [target] = notebook.add([{ text: "target" }]);
  notebook.add([{ text: `see [[${target}]]` }]);
  const [copy] = notebook.add(read(write(notebook.outline.walk())));
  expect(linesOf(notebook).slice(2)).toEqual(["target", `see [[${copy}]]`]);
});

test.each(["2027-03-31T09:30:00Z", "2027-03-31 11:30:00+02:00", "2027-03-31T11:30+0200"])(
  "%s is read as a time",
  (created) => {
    const [note] = readJson(JSON.stringify({ version: 1, notes: [{ text: "", created }] }), "f");
    expect(note!.createdMs).toBe(Date.UTC(2027, 2, 31, 9, 30));
  },
);

test.each([
  ["[]", "version: expected 1, found undefined"],
  ['{"version":2,"notes":[]}', "version: expected 1, found 2"],
  ['{"version":1,"notes":[null]}', "notes[0].text: expected a string"],
  ['{"version":1,"notes":[{"text":"a","depth":1}]}', "notes[0].depth: expected an integer from 0 to 0"],
  ['{"version":1,"notes":[{"text":"a","children":[]}]}', 'found "children"'],
  ['{"version":1,"notes":[{"text":"a","created":"2027-02-30T00:00Z"}]}', "notes[0].created: expected a time"],
  ['{"version":1,"notes":[{"text":"a","completed":"2027-02-03T00:00Z"}]}', "notes[0].status"],
  ['{"version":1,', "is not valid JSON"],
])("%s is refused", (text, message) => {
  expect(() => readJson(text, "f")).toThrow(message);
});
