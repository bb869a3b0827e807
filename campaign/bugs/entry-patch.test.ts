import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { listCorpus } from "../corpus/edit.ts";
import { readEntryPatch } from "./entry-patch.ts";

const outside = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-patch-")));
const project = path.join(outside, "repository", "app");
const file = path.join(project, "src", "störe.js");
const SOURCE = "write();\n\nsync();\nreply();\n";
fs.mkdirSync(path.dirname(file), { recursive: true });
fs.mkdirSync(path.join(project, "..", ".git"));
fs.writeFileSync(path.join(outside, "other.js"), SOURCE);
afterAll(() => fs.rmSync(outside, { recursive: true }));

const HUNK = "@@ -1,4 +1,3 @@\n write();\n \n-sync();\n reply();\n";
const diff = (from, to = from) => `--- ${from}\n+++ ${to}\n${HUNK}`;
const CLEAN = diff("a/src/störe.js", "b/src/störe.js");

function read(patch, source = SOURCE) {
  fs.writeFileSync(file, source);
  fs.writeFileSync(path.join(outside, "bug.patch"), patch);
  return readEntryPatch(path.join(outside, "bug.patch"), project);
}

test.each([
  ["CRLF and a byte order mark", `\uFEFF${CLEAN.replaceAll("\n", "\r\n")}`],
  ["UTF-16, as PowerShell writes it", Buffer.from(`\uFEFF${CLEAN}`, "utf16le")],
  ["no trailing white space", CLEAN.replace("\n \n", "\n\n").trimEnd()],
  [
    "git's paths",
    `diff --git b/x a/x\nindex 1..2\n${diff('"b/app/src/st\\303\\266re.js"', '"a/app/src/st\\303\\266re.js"')}`,
  ],
  ["colours", CLEAN.replace("-sync();", "\u001b[31m-sync();\u001b[m")],
  ["a mail's signature", `${CLEAN}-- \n2.39.5\n\n`],
  ["the names of diff -u", diff("src/störe.js\t2027-01-05 10:00:00", "/elsewhere/bug.js\t2027-01-05 10:00:01")],
  ["the names of diff -ru", diff("fixed/src/störe.js", "buggy/src/störe.js")],
  ["an absolute path", diff(`${file}.orig`, file)],
  ["a deleted file", `${CLEAN}--- a/new.js\n+++ /dev/null\n@@ -1 +0,0 @@\n-helper();\n`],
  [
    "changes to the corpus",
    diff("b/app/corpus/kv.jsonl", "a/app/corpus/kv.jsonl") + CLEAN + diff("/dev/null", "a/corpus/bugs/old.patch"),
  ],
])("a patch with %s is read like a clean one", (_, patch) => {
  expect(read(patch)).toEqual({ text: CLEAN, patched: new Map([[file, "write();\n\nreply();\n"]]), isApplied: false });
  expect(fs.readFileSync(file, "utf8")).toBe(SOURCE);
});

test("a patch keeps its description, applies to a source with CRLF, and is recognized once it is applied", () => {
  expect(read(`No sync.\n${CLEAN}`, SOURCE.replaceAll("\n", "\r\n")).text).toBe(`No sync.\n${CLEAN}`);
  expect(read(CLEAN, "write();\n\nreply();\n").isApplied).toBe(true);
});

test.each([
  ["a file outside the repository", diff("a/../../other.js", "b/../../other.js"), "there is no file"],
  ["an absolute path outside the repository", diff(path.join(outside, "other.js")), "there is no file"],
  ["a new file that exists", diff("/dev/null", "b/src/störe.js"), "which already exists"],
  ["a new file outside the repository", diff("/dev/null", "b/../../new.js"), "there is no file"],
  ["a Go program", diff("a/main.go", "b/main.go"), "patches of Go programs are not supported"],
  ["UTF-16 without a byte order mark", Buffer.from(CLEAN, "utf16le"), "Save the file as UTF-8"],
  ["a wrapped line", CLEAN.replace("-sync", "-\nsync"), "line 7 is in a hunk"],
  ["changes to the corpus alone", diff("a/corpus/kv.jsonl", "b/corpus/kv.jsonl"), "only the files of the corpus"],
  ["no hunk", "", "this is not a unified diff"],
])("a patch with %s is refused", (_, patch, message) => {
  expect(() => read(patch)).toThrow(message);
});

const DELETION = "--- b/app/src/störe.js\n+++ /dev/null\n@@ -1 +0,0 @@\n-write();\n";
const CREATION = "diff --git b/x a/x\n--- /dev/null\n+++ a/app/src/old/cache.js\n@@ -0,0 +1 @@\n+cache();\n";
const RENAME = "diff --git a/x b/y\nrename from app/src/störe.js\nrename to app/src/old.js\n";
const renamed = (text) => ({ "störe.js": null, "old.js": text });

test.each([
  ["deletes", DELETION, { "störe.js": null }],
  ["creates", CREATION, { "old/cache.js": "cache();\n" }],
  ["renames", RENAME, renamed(SOURCE)],
  ["renames and edits", `${RENAME}index 1..2\n${diff("a/x", "b/y")}`, renamed("write();\n\nreply();\n")],
])("a patch that %s a file does the same once it is stored", (_, patch, texts) => {
  const patched = new Map(Object.entries(texts).map(([name, text]) => [path.join(project, "src", name), text]));
  const { text, ...found } = read(patch);
  expect(found).toEqual({ patched, isApplied: false });
  expect(read(text)).toEqual({ text, ...found });
});

test("a patch that only deletes a missing file is already applied", () => {
  expect(read(DELETION.replace("störe", "gone")).isApplied).toBe(true);
});

test("among functions that look alike, the line numbers decide where a patch applies, and whether it is applied", () => {
  const source = (...syncs) => syncs.map((it) => `write();\n\n${it ? "sync();\n" : ""}reply();\n`).join("");
  const ofSecond = CLEAN.replace("-1,4 +1,3", "-5,4 +5,3");
  expect(read(ofSecond, source(true, true, false)).patched.get(file)).toBe(source(true, false, false));
  expect(read(ofSecond, source(true, false, false)).isApplied).toBe(true);
  expect(() => read(ofSecond, `// moved\n${source(true, true, false)}`)).toThrow("fits in 2 places");
});

test("each patch of Seedbed's own corpus applies to the sources, and belongs to an entry", () => {
  const patches = new Set(listCorpus().flatMap(({ repro }) => repro.kept?.bug ?? []));
  expect([...patches].sort()).toEqual(fs.readdirSync("corpus/bugs").sort());
  for (const name of patches)
    expect.soft(() => expect(readEntryPatch(`corpus/bugs/${name}`, ".").isApplied).toBe(false), name).not.toThrow();
});
