import * as fs from "node:fs";
import { expect, test } from "vitest";
import { BUGS } from "../../scenarios/bugs.ts";
import { CORRECT_CHANGES } from "../../scenarios/correct-changes.ts";
import { patchText } from "./mutant.ts";
import fc from "fast-check";
import { applyLoosely, applyPatch, PatchError, parsePatch } from "./patch.ts";

const source = "a\nb\nc\nd\n";
const patch = "--- a/x.ts\n+++ b/x.ts\n@@ -1,3 +1,3 @@\n a\n-b\n+B\n c\n";

test("a hunk replaces its lines where they stand, also after they moved", () => {
  expect(applyPatch(patch, () => source).get("x.ts")).toBe("a\nB\nc\nd\n");
  expect(applyPatch(patch, () => `new\n${source}`).get("x.ts")).toBe("new\na\nB\nc\nd\n");
});

test("a hunk that fits nowhere, or in two places, does not apply", () => {
  expect(() => applyPatch(patch, () => "a\nx\nc\n")).toThrow(PatchError);
  expect(() => applyPatch(patch, () => source + source)).toThrow("fits in 2 places");
});

test("text that is not a diff is refused", () => {
  expect(() => applyPatch("hello", () => source)).toThrow(PatchError);
});

const loosely = (diff, text) => applyLoosely("x.ts", text, parsePatch(diff)[0].hunks);

test("a loose hunk applies after its context has changed, but not to the same line in another place", () => {
  expect(loosely(patch, "A\n  b\nc\nd\n")).toBe("A\nB\nc\nd\n");
  expect(loosely(patch, "a\nnew\nb\nnew\nc\n")).toBe("a\nnew\nB\nnew\nc\n");
  expect(loosely(patch, "x\nb\nc\na\nb\nc\n")).toBe("x\nb\nc\na\nB\nc\n");
  expect(() => loosely(patch, `a\nc\n${"x\n".repeat(20)}b\n`)).toThrow('the code around the line "b" has changed');
  expect(() => loosely(patch, "a\nx\nc\n")).toThrow('x.ts: the line "b" is no longer in the file');
  expect(() => loosely(patch, "a\nb\nx\nb\nc\n")).toThrow("fits in 2 places");
});

test("a loose hunk gives the new text of any diff, also after lines were added above it", () => {
  const signs = fc.array(fc.constantFrom(" ", " ", "-", "+"), { maxLength: 20 });
  fc.assert(
    fc.property(signs, fc.nat(5), (middle, added) => {
      const lines = [" ", ...middle].map((sign, i) => `${sign}line ${i}`);
      const side = (other) =>
        "new\n".repeat(added) + lines.flatMap((it) => (it[0] === other ? [] : it.slice(1))).join("\n");
      expect(loosely(`--- a/x\n+++ b/x\n@@ -1 +1 @@\n${lines.join("\n")}\n`, side("+"))).toBe(side("-"));
    }),
  );
});

test.each([...BUGS, ...CORRECT_CHANGES])("the patch of $id fits the sources", (bug) => {
  expect(applyPatch(patchText(bug), (file) => fs.readFileSync(file, "utf8")).size).toBeGreaterThan(0);
});
