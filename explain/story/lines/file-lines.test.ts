import { expect, test } from "vitest";
import { fileLines } from "./file-lines.ts";
import { fateOf } from "../selection/file-steps.ts";
import { journalLines } from "./journal-lines.ts";

const write = (text, more = {}) => ({ verb: "write", node: 1, offset: 0, bytes: Buffer.from(text), ...more });
const sync = (more = {}) => ({ verb: "sync", node: 1, ...more });
const textsOf = (lines) => lines.map(({ words }) => words());

function linesOf(...changes) {
  const fileChanges = changes.map((each, at) => ({ host: "n1", path: "/new", boot: 1, at, ...each }));
  return fileLines({ outcome: { trace: [] }, fileChanges }, ["v1"]);
}

test("an open file has its new name", () => {
  const lines = linesOf(write("a"), { verb: "rename", to: "/log" }, write("b", { present: "/log" }), write("c"));
  expect(textsOf(lines.slice(2))).toEqual(["n1 writes b to /log", "n1 writes c to /new"]);
});

test("a value is found anywhere in binary data, but not in a longer number", () => {
  const padding = "\0".repeat(3000);
  expect(textsOf(linesOf(write(`${padding}k0v1x`), write(`${padding}k0v12`)))).toEqual([
    "n1 writes 3,005 bytes with v1 to /new at offset 0",
    "n1 writes <3005 bytes> to /new at offset 0",
  ]);
});

test("a sync that may have missed a write says so, and is followed by the next one", () => {
  const lines = linesOf(write("v1"), sync({ flush: {} }), sync(), sync());
  expect(textsOf(fateOf(lines[0], lines, { at: 9 }))).toEqual([
    "n1 writes v1 to /new",
    "n1 syncs /new, but not what has changed since that sync began",
    "n1 syncs /new",
  ]);
});

test("a write that nothing drops needs no further steps", () => {
  const lines = linesOf(write("v1"), sync(), write("v2", { offset: 2 }), { verb: "truncate", node: 1, length: 2 });
  expect(fateOf(lines[0], lines, undefined)).toEqual([]);
});

test("a long journal shows the violation's value, or else its newest records", () => {
  const json = JSON.stringify(Array.from({ length: 90 }, (_, i) => ({ item: `v${i}` })));
  const journal = [{ host: "n1", fields: { verb: "load", folder: "/journal", json } }];
  expect(textsOf(journalLines({ journal, outcome: { trace: [] } }, ["v40"]))[0]).toContain("v40");
  expect(textsOf(journalLines({ journal, outcome: { trace: [] } }, []))[0]).toMatch(
    /^n1 loads \[… .*"v89"\}\] from \/journal$/,
  );
});

test("a long file that is read without the violation's value shows its newest records", () => {
  const log = Array.from({ length: 90 }, (_, i) => `put v${i + 10}`).join("\n");
  expect(textsOf(linesOf(write(log, { verb: "read" })))[0]).toMatch(/^n1 reads … .*put v99 from \/new$/);
});
