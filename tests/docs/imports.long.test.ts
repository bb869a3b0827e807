/** Every name that a page tells users to import is exported by the entry point that the page names. */
import { expect, test } from "vitest";
import { entryPoints, withProject } from "../compatibility/read-api.ts";
import { pageNames, readPage, repository } from "./pages.ts";

const ENTRY = String.raw`(?<entry>seedbed(?:-core)?(?:/[\w/-]+)?)`;
/** Names in code spans, as in "`a`, `b` and `c`". */
const SPANS = "(?<names>(?:`\\w+`(?:,? and |, )?)+)";
const FORMS = [
  `import (?:type )?{(?<names>[^{}]*)} from "${ENTRY}"`,
  `{(?<names>[^{}]*)} = (?:require|await import)\\("${ENTRY}"\\)`,
  `\`${ENTRY}\` exports (?:the types? )?${SPANS}`,
  `${SPANS} (?:from|of) \`${ENTRY}\``,
].map((form) => new RegExp(form, "g"));

/** Returns "entry name" for each name that a page imports in code, or attributes to an entry point in a sentence. */
function importsOf(page: string): string[] {
  const text = page.replace(/\s+/g, " ");
  return FORMS.flatMap((form) => [...text.matchAll(form)]).flatMap(({ groups }) => {
    const { entry, names } = groups!;
    const imported = names!.replace(/\btype | as \w+|: \w+| and /g, " ").match(/\w+/g) ?? [];
    return imported.map((name) => `${entry!.replace("-core", "")} ${name}`);
  });
}

/** Returns "entry name" for each value and type that the package exports. */
function exportsOfPackage(): string[] {
  const entries = entryPoints(repository);
  return withProject(repository, [...entries.values()], ({ checker, program }) =>
    [...entries].flatMap(([entry, file]) => {
      const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
      return checker.getExportsOfModule(module).map(({ name }) => `${entry} ${name}`);
    }),
  );
}

test("every name that a page tells users to import is exported", () => {
  const exported = new Set(exportsOfPackage());
  // The changelog also names exports that are gone.
  const pages = pageNames().filter((page) => page !== "CHANGELOG.md");
  const imports = pages.flatMap((page) => importsOf(readPage(page)).map((key) => ({ page, key })));
  expect(imports.length).toBeGreaterThan(200);
  expect(imports.filter(({ key }) => !exported.has(key))).toEqual([]);
});

test.each([
  ['import { a as x,\n  type B } from "seedbed/raft";', ["seedbed/raft a", "seedbed/raft B"]],
  ['import type { A } from "seedbed-core/kv";', ["seedbed/kv A"]],
  ['const { a: x } = require("seedbed");', ["seedbed a"]],
  ["`seedbed/etcd` exports `a`, `b`\nand `c`, for `d`.", ["seedbed/etcd a", "seedbed/etcd b", "seedbed/etcd c"]],
  ["Use `x`, with `a` from `seedbed/guests`.", ["seedbed/guests a"]],
  ['import { a } from "vitest";', []],
])("the imports of %j are found", (page, expected) => {
  expect(importsOf(page)).toEqual(expected);
});
