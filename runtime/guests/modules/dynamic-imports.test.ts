import fc from "fast-check";
import { expect, test } from "vitest";
import { withOwnImports } from "./dynamic-imports.ts";

/** Statements, each with what it must become. */
const STATEMENTS = [
  ['import("a");', '$mport("a");'],
  ["f(import /* why */ (g(x)).then(h));", "f($mport /* why */ (g(x)).then(h));"],
  ['/** @type {import("a")} */ import("b");', '/** @type {import("a")} */ $mport("b");'],
  ['eval("import(x)");', 'eval("$mport(x)");'],
  ['new Function("x", `return import(x)`);', 'new $unction("x", `return $mport(x)`);'],
  ...['a.import("a");', 'x = "import(a)";', "x = /import(a)/;", "x = { import(a) {} };", 'Function("return 1");'].map(
    (each) => [each, each],
  ),
];

test("only calls of import are renamed, in any order of statements", () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...STATEMENTS)), fc.constantFrom(" ", "\n", "\r\n"), (statements, gap) => {
      const [before, after] = [0, 1].map((i) => statements.map((each) => each[i]).join(gap));
      expect(withOwnImports(before)).toBe(after);
    }),
    { seed: 1 },
  );
});
