import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { statementAt } from "./statements.ts";

const file = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-statements-")), "story.ts");
afterAll(() => fs.rmSync(path.dirname(file), { recursive: true }));

/** The statement at the sign "@", in a script that follows an equal one. */
function nameIn(body: string): string {
  const source = `scripted("s", nodes, async (t): Promise<void> => {${body}})\n`.repeat(2).replace("@", "");
  fs.writeFileSync(file, source.replace("@", ""));
  const lines = source.split("@")[0].split("\n");
  return statementAt({ file, line: `${lines.length}`, column: `${lines.at(-1).length + 1}` });
}

test.each([
  [
    'f(n => n.get("a"), {k: 1000})',
    'a(); @f((n) => n.get("a"), { k: 1_000 }); b()',
    "a()\r\nf(\n n=>n // why\n .@get('a'),\n {'k':1e3,},\n)\nb()",
  ],
  ["f(x)", "if (a) @f(x); else b();", "if (a) {\n@f(x)\n} else {b()}", "try {} catch {} for (;;)\n@f(x)"],
  ["await f(x) #2", "await f(x); g(); @await f(x); await f(x)", "await f(x)\ng(() => ({ a: 1 }))\nawait @f(x)"],
  [
    "const {a} = await g(n => {}).b",
    "const { a } = (await g((n) => { c(); })).@b;",
    "const {a} =\n(await @g(n => {\nc()\n})).b",
  ],
  ["f(a/b)", "@f(a / b)", "x = a /\n b\n@f(a /\n b)"],
])("every layout has the name %s", (name, ...layouts) => {
  for (const layout of layouts) expect(nameIn(layout), layout).toBe(name);
});

test("long statements differ in their ends too", () => {
  expect(nameIn(`@f("${"x".repeat(200)}", 1)`)).not.toBe(nameIn(`@f("${"x".repeat(200)}", 2)`));
});
