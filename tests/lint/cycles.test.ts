/** Biome's noImportCycles makes it index the whole project first, which takes as long as all other rules together. */
import * as fs from "node:fs";
import * as path from "node:path";
import { globSync } from "tinyglobby";
import { expect, test } from "vitest";
import { repository } from "../docs/pages.ts";

/** Mutually recursive cases of a grammar, and indexes that load their scenarios lazily. */
const ALLOWED = /^tla\/(eval|syntax)\/|^scenarios\/[^/]+\/[^/]+\.ts$/;
/** Static and dynamic imports, apart from those of types. */
const IMPORT = /(?:^import |^(?:import|export) (?!type )[^";=]* from |(?<!typeof )\bimport\(\s*)"(\.[^"]+)"/gm;

test("no file imports itself, directly or through others", () => {
  const imports = new Map<string, string[]>();
  for (const file of globSync("**/*.{ts,tsx,js,mjs}", {
    cwd: repository,
    ignore: ["**/{node_modules,dist}/**", "**/planted-*"],
  })) {
    const found = [...fs.readFileSync(path.join(repository, file), "utf8").matchAll(IMPORT)];
    imports.set(
      file,
      found.map(([, name]) => path.posix.join(file, "..", name!)),
    );
  }
  const cyclic = [...new Set([...imports.values()].flat())].filter((file) => {
    const reached = new Set(imports.get(file));
    for (const each of reached) for (const next of imports.get(each) ?? []) reached.add(next);
    return reached.has(file);
  });
  expect(cyclic).toContain("scenarios/kv/index.ts");
  expect(cyclic.filter((file) => !ALLOWED.test(file))).toEqual([]);
});
