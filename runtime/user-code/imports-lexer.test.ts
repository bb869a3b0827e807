import * as fc from "fast-check";
import { expect, test } from "vitest";
import { specifiersOf } from "./imports-lexer.ts";

const TS = { mayHaveJsx: false };
const JSX = { mayHaveJsx: true };

const IMPORTS = [
  'import a from "NAME";',
  "import 'NAME'",
  'import type { A } from "NAME";',
  'import{a}from"NAME"',
  'import a = require("NAME");',
  'import data from "NAME" with { type: "json" };',
  'export * as a from\n  "NAME";',
  'const a = await import(/* later */ "NAME", {});',
  "const a = require(`NAME`);",
  'type A = typeof import("NAME");',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is source text
  'const a = `${require("NAME")}`;',
];

const OTHER_CODE = [
  'const bytes = Buffer.from("abc");',
  'f(); // import "./comment.ts"',
  'f(/* require("./comment.ts") */);',
  "const text = 'import \"./string.ts\"';",
  'const text = `\nimport "./template.ts"\n/*`;',
  "const pattern = /[\"'`]/;",
  "const half = size! / 2;",
  "const same = <T,>(value: T): T => value;",
];

test("finds exactly the imports in any sequence of statements", () => {
  const statement = fc.constantFrom(...IMPORTS, ...OTHER_CODE);
  const property = fc.property(fc.array(statement), fc.constantFrom(TS, JSX), (statements, options) => {
    const text = statements.map((each, i) => each.replace("NAME", `./${i}.ts`)).join("\n");
    const expected = statements.flatMap((each, i) => (each.includes("NAME") ? [`./${i}.ts`] : []));
    expect(specifiersOf(text, options)).toEqual(expected);
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

test.each([
  ["JSX text with quotes", 'const a = <p>it\'s `/* {require("./a")}</p>; require("./b"); // */ `'],
  ["a generic function before JSX", 'const f = <T,>(x: T) => require("./a"); const g = <br />; require("./b");'],
  ["an unclosed tag", 'require("./a"); const a = <p><br />;\nrequire("./b");'],
  ["an unclosed comment", 'import "./a"; /* oops\nimport "./b";'],
  ["an unclosed template", 'import "./a"; const a = `oops\nimport "./b";'],
  ["an unclosed string", 'import "./a"; const a = "oops\nimport "./b";'],
  ["merge conflict markers", '<<<<<<< ours\nimport "./a";\n=======\nimport "./b";\n>>>>>>> theirs'],
  ["a literal of 24 MB", `import "./a";\nconst a = "${"\\n".repeat(12_000_000)}";\nimport "./b";`],
])("finds the imports around %s", (_what, text) => {
  expect(specifiersOf(text, JSX).sort()).toEqual(["./a", "./b"]);
});

test("arbitrary text after an import neither throws nor hides it", () => {
  const noise = fc.string({ unit: fc.constantFrom(..."<>/*{}()`$'\"\\\n a="), maxLength: 200, size: "max" });
  const property = fc.property(noise, (text) => specifiersOf(`import "./a";${text}`, JSX).includes("./a"));
  fc.assert(property, { seed: 1, numRuns: 500 });
});
