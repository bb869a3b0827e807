/** The graph of imports between all files of the repository. */
import * as fs from "node:fs";
import * as path from "node:path";
import { globSync } from "tinyglobby";
import { repository } from "../docs/pages.ts";

/** Static and dynamic imports. A group matches if only types are imported. */
const IMPORT = /(?:^import |^(?:import|export) (type )?[^";=]* from |(typeof )?\bimport\(\s*)["']([^"']+)["']/gm;

export type Import = { readonly specifier: string; readonly isType: boolean };

export function importsIn(text: string): Import[] {
  return [...text.matchAll(IMPORT)].map(([, type, query, specifier]) => ({ specifier, isType: !!(type ?? query) }));
}

const files = globSync("**/*.{ts,tsx,js,mjs,cjs}", {
  cwd: repository,
  ignore: ["**/{node_modules,dist}/**", "**/planted-*"],
});

/** The imports of each file, by its path from the root. */
export const IMPORTS: ReadonlyMap<string, readonly Import[]> = new Map(
  files.map((file) => [file, importsIn(fs.readFileSync(path.join(repository, file), "utf8"))]),
);

/** Returns a function that finds the files that a file imports, directly or through others. */
export function reachedFrom(hasTypes: boolean): (file: string) => Set<string> {
  const loaded = new Map<string, string[]>();
  for (const [file, imports] of IMPORTS) {
    const own = imports.filter(({ specifier, isType }) => specifier.startsWith(".") && (hasTypes || !isType));
    loaded.set(
      file,
      own.map(({ specifier }) => path.posix.join(file, "..", specifier)),
    );
  }
  return (file: string) => {
    const reached = new Set(loaded.get(file));
    for (const each of reached) for (const next of loaded.get(each) ?? []) reached.add(next);
    return reached;
  };
}
