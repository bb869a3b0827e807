/** Finds the test files that a change of some folder can affect, for `npm run test:scheduled -- --importing`. */
import * as path from "node:path";
import { IMPORTS, reachedFrom } from "../lint/imports.ts";

const loadedBy = reachedFrom(false);

/**
 * A system's declaration is data that runtime/sources/layers.ts collects for nearly all code. If it counted as a part of its
 * folder, each system would select the tests of all others.
 */
const DECLARATION = /^systems\/[^/]+\/declaration\.ts$/;

/**
 * Returns a predicate for the files that are in `folder`, or import one of its files, directly or through others.
 * `folder` begins at the repository's root, and may also be a single file. Throws if it has no code.
 */
export function importsFolder(folder: string): (file: string) => boolean {
  const prefix = path.posix.join(folder.replaceAll("\\", "/"), ".").replace(/\/$/, "");
  const isInside = (file: string): boolean =>
    file === prefix || (file.startsWith(`${prefix}/`) && !DECLARATION.test(file));
  const inside = [...IMPORTS.keys()].filter(isInside);
  if (inside.length === 0)
    throw new Error(`--importing: ${folder} has no code. Give a path from the repository's root.`);
  return (file) => {
    const loaded = loadedBy(file).add(file);
    return inside.some((each) => loaded.has(each));
  };
}

/** Whether a test uses the built package, for example through the command line. Imports do not show what that runs. */
export function usesBuiltPackage(file: string): boolean {
  return loadedBy(file).has("tests/cli/compiled.ts");
}
