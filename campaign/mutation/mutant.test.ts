import { expect, test } from "vitest";
import { diffOf, drawSample, identify, type Mutation, pickNamed } from "./mutant.ts";

function at(line: number, from: number, to: number, replacement: string, mutator = "BooleanLiteral"): Mutation {
  return { file: "a.ts", mutator, location: { start: { line, column: from }, end: { line, column: to } }, replacement };
}

const MANY = identify(
  Array.from({ length: 200 }, (_, i) => at(i + 1, 1, 5, "false")),
  "true\n".repeat(200),
);
const idsOf = (mutants: readonly { id: string }[]): string[] => mutants.map(({ id }) => id);

test("equal lines have different ids, and an id survives edits of other lines", () => {
  expect(new Set(idsOf(MANY)).size).toBe(200);
  const [before] = identify([at(1, 5, 9, "false")], "a = true;");
  expect(identify([at(2, 7, 11, "false")], "// new\n  a = true;")[0]!.id).toBe(before!.id);
  expect(identify([at(1, 5, 9, "false")], "b = true;")[0]!.id).not.toBe(before!.id);
});

test("a sample depends on its seed alone, includes smaller ones, and favours no part of the code", () => {
  const sample = idsOf(drawSample(MANY, 30, "s"));
  expect(sample).toHaveLength(30);
  expect(idsOf(drawSample(MANY.toReversed(), 30, "s")).toReversed()).toEqual(sample);
  expect(sample).toEqual(expect.arrayContaining(idsOf(drawSample(MANY, 10, "s"))));
  expect(drawSample(MANY, 500, "s")).toEqual(MANY);
  const drawn = Array.from({ length: 40 }, (_, seed) => drawSample(MANY, 25, `${seed}`)).flat();
  expect(drawn.filter(({ location }) => location.start.line <= 100).length / drawn.length).toBeCloseTo(0.5, 1);
  expect(new Set(drawn).size).toBeGreaterThan(190);
});

test("mutants are named by id or by file and line", () => {
  expect(pickNamed(MANY, ["a.ts:9", MANY[2]!.id])).toEqual([MANY[2], MANY[8]]);
  expect(() => pickNamed(MANY, ["a.ts:9", "a.ts:201"])).toThrow('no mutant "a.ts:201"');
});

test("a diff has whole lines, and keeps the meaning of a mutated operand", () => {
  expect(diffOf(at(2, 5, 11, "a || b", "LogicalOperator"), "\r\né = a && b && c;\r\n")).toBe(
    "--- a/a.ts\n+++ b/a.ts\n@@ -2,1 +2,1 @@\n-é = a && b && c;\n+é = (a || b) && c;\n",
  );
  const block = { ...at(1, 8, 2, "{}"), location: { start: { line: 1, column: 8 }, end: { line: 3, column: 2 } } };
  expect(diffOf(block, "if (a) {\n  b();\n} else c();")).toContain(
    "@@ -1,3 +1,1 @@\n-if (a) {\n-  b();\n-} else c();\n+if (a) {} else c();\n",
  );
});
