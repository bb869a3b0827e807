import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { sweep } from "../../tests/sweep.ts";
import { readTextFile } from "./document.ts";
import { demandUniqueKeys, parseJson } from "../../runtime/files/json-document.ts";
import { findJsonProblem } from "../../runtime/files/json-syntax.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-document-"));
afterAll(() => fs.rmSync(folder, { recursive: true, force: true }));

test("the folder of a failure is refused with the name of the repro in it", () => {
  expect(() => readTextFile(folder)).toThrow(/is a folder; a file is expected\.$/);
  fs.writeFileSync(path.join(folder, "repro.json"), "{}");
  expect(() => readTextFile(folder)).toThrow(/is a folder; the repro in it is .*repro\.json\.$/);
});

test.each([
  ['{\n  // later\n  "a": 1\n}', "line 2: JSON has no comments."],
  ['{"a": 1}\n/* end */', "line 2: JSON has no comments."],
  ['{\n  "a": [1,\n  ]\n}', "line 3: JSON allows no comma before ]."],
  ['{\n\n  "a": NaN\n}', 'line 3: expected a value, found "NaN".'],
  ["{\n'a': 1}", `line 2: expected a key or }, found "'". JSON quotes with ".`],
  ['{"a": 1\n "b": 2}', 'line 2: expected a comma or a closing bracket, found "\\"".'],
  ['{"a": "C:\\dir"}', "line 1: \\d is not a JSON escape; write a backslash as \\\\."],
  ['{"a": "b\n}\n', "line 1: a string is not closed before the end of its line."],
  ["{}\n{}", "line 2: more text follows the document."],
  [`\n${"[".repeat(501)}${"]".repeat(501)}`, "line 2: lists and objects are nested more than 500 levels deep."],
  [" \n", "it is empty."],
])("a syntax error is reported with its line and cause (%#)", (text, message) => {
  expect(() => parseJson(text, "plan.json")).toThrow(
    expect.objectContaining({ message: `plan.json is not valid JSON: ${message}` }),
  );
});

test("nesting at the limit is accepted", () => {
  expect(parseJson(`${"[".repeat(500)}1${"]".repeat(500)}`, "plan.json")).toHaveLength(1);
});

const documents = fc
  .array(fc.jsonValue({ maxDepth: 3 }), { maxLength: 3 })
  .map((value) => JSON.stringify(value, null, 1));

test("every proper prefix of a document is reported as cut off", () => {
  fc.assert(
    fc.property(documents, fc.nat(), (text, n) => {
      expect(findJsonProblem(text.slice(0, 1 + (n % (text.length - 1))), 500)?.cause).toContain("cut off?");
    }),
    { seed: 1, numRuns: sweep(300, 1000) },
  );
});

test("a problem is found exactly where JSON.parse throws", () => {
  const inserted = fc.constantFrom("", ...'{}[]:,"\\ \n\t0-.eEtu/\u00a0\u0001');
  fc.assert(
    fc.property(documents, fc.nat(), inserted, fc.nat(1), (sound, n, insert, removed) => {
      const at = n % sound.length;
      const text = sound.slice(0, at) + insert + sound.slice(at + removed);
      if (findJsonProblem(text, 500) === null) expect(() => JSON.parse(text)).not.toThrow();
      else expect(() => JSON.parse(text)).toThrow(SyntaxError);
    }),
    { seed: 1, numRuns: sweep(1000, 3000) },
  );
});

test("a key that one object has twice is refused, and the same key in different objects is not", () => {
  expect(() => demandUniqueKeys('{"a": [{"a": 1}, {"a": 2}], "b": {"b": 1}}', "plan.json")).not.toThrow();
  expect(() => demandUniqueKeys('{"a": {"b": 1},\n"\\u0061": []}', "plan.json")).toThrow(
    'plan.json: line 2: the key "a" is repeated',
  );
});
