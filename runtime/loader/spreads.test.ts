/** Compiled code builds objects without spreads: it must get the same objects. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { transform } from "esbuild";
import { expect, it } from "vitest";
import { SOURCE_FOLDERS } from "../sources/layers.ts";
import { optimizeSpreads, SUPPORTED } from "./spreads.mjs";

const SOURCE = `
const at = { host: "n1", b: 0 };
const odd = JSON.parse('{ "__proto__": 1, "c": 2 }');
const { b, ...rest } = { ...at, b: 1, c: [2] };
const symbol = Symbol.for("s");
export const objects = [
  b, rest, { ...null, ...undefined, ...at }, { d: 1, ...at, ...rest, host: "n2" }, { ...odd, d: 3 }, { ..."ab" }, { ...{ [symbol]: 1 }, e: 4 },
];
`;

it("makes the objects that the language makes, and in one call", async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-spreads-"));
  try {
    const plain = path.join(folder, "plain.mjs");
    const quick = path.join(folder, "quick.mjs");
    fs.writeFileSync(plain, SOURCE);
    fs.writeFileSync(quick, await lowered(SOURCE));
    optimizeSpreads(quick);
    expect(fs.readFileSync(quick, "utf8").match(/Object\.assign/g)).toHaveLength(2);
    const load = async (file: string): Promise<unknown> => {
      const { objects } = (await import(pathToFileURL(file).href)) as { readonly objects: readonly object[] };
      return objects.map((one) => (typeof one === "object" ? Object.getOwnPropertyDescriptors(one) : one));
    };
    expect(await load(quick)).toEqual(await load(plain));
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
});

const BUNDLED_FOLDERS = ["zod/v4/core", "zod/v4/classic", "yargs/build", "chalk/source"].map(
  (folder) => `node_modules/${folder}`,
);

it("finds no accessor in a literal with a spread, which it would turn into a value", async () => {
  const root = path.join(import.meta.dirname, "../..");
  const accessor = /^\s*(?:get|set) [\w#]+\(/m;
  expect(accessorsAfterSpread(await lowered("const a = { ...b, c: { d }, get e() { return 1; } };"))).toHaveLength(1);
  expect(accessorsAfterSpread(await lowered("const a = { ...b, c: { get d() { return 1; } } };"))).toEqual([]);
  const found: string[] = [];
  for (const folder of [...SOURCE_FOLDERS, ...BUNDLED_FOLDERS]) {
    for (const name of fs.readdirSync(path.join(root, folder), { recursive: true, encoding: "utf8" })) {
      if (!name.endsWith(BUNDLED_FOLDERS.includes(folder) ? ".js" : ".ts") || name.endsWith(".test.ts")) continue;
      // The packages that guests' programs install are not compiled.
      if (!BUNDLED_FOLDERS.includes(folder) && name.split(path.sep).includes("node_modules")) continue;
      const text = fs.readFileSync(path.join(root, folder, name), "utf8");
      if (!accessor.test(text) || !text.includes("...")) continue;
      found.push(...accessorsAfterSpread(await lowered(text)).map((literal) => `${folder}/${name}: ${literal}`));
    }
  }
  expect(found).toEqual([]);
});

async function lowered(text: string): Promise<string> {
  const { code } = await transform(text, {
    loader: "ts",
    target: "node20",
    supported: SUPPORTED,
  });
  return code;
}

/** The literals with accessors of their own that esbuild joins to what was spread before them. */
function accessorsAfterSpread(code: string): string[] {
  const found: string[] = [];
  for (const { index } of code.matchAll(/__spreadProps\(/g)) {
    // The call is one level; a level deeper stand the fields of its second argument.
    let depth = 0;
    let own = "";
    for (let i = code.indexOf("(", index); i < code.length; i++) {
      if (depth === 2) own += code[i];
      if ("({[".includes(code[i]!)) depth++;
      else if (")}]".includes(code[i]!) && --depth === 0) break;
    }
    if (/\b(?:get|set) [\w#]+\(/.test(own)) found.push(own);
  }
  return found;
}
