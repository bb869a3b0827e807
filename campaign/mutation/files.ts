/** Finds and reads the source files that `--files` selects for mutation. */
import * as fs from "node:fs";
import * as path from "node:path";
import { isFile } from "../../runtime/files/find-file.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { portable } from "../../runtime/sources/sources.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { loadLibrary } from "./libraries.ts";

type Glob = typeof import("tinyglobby").globSync;

/** The text of each file, by its path relative to the working directory. */
export type SourceTexts = ReadonlyMap<string, string>;

const SOURCE_BYTES_MAX = 4 * MIB;
const CODE = /(?<!\.d)\.[cm]?[jt]sx?$/;
const TEST = /\.(test|spec|fixture)\.[^./]+$|(^|\/)(fixtures|__tests__)\//;

/**
 * Returns the sorted relative paths of the files to mutate. A pattern that starts with "!" excludes files. Throws
 * UsageError if any other pattern matches no file.
 */
export async function findFiles(patterns: readonly string[]): Promise<string[]> {
  const excluded = patterns.filter((pattern) => pattern.startsWith("!")).map((pattern) => pattern.slice(1));
  const included = patterns.filter((pattern) => !pattern.startsWith("!"));
  if (included.length === 0)
    throw new UsageError('--files is missing: name the code to mutate, such as --files "src/**/*.ts".');
  const { globSync } = await loadLibrary<{ globSync: Glob }>("tinyglobby");
  const files = included.flatMap((pattern) => {
    const found = matching(pattern, excluded, globSync);
    if (found.length > 0) return found;
    throw new UsageError(
      `--files ${quoted(pattern)} matches no JavaScript or TypeScript file. Tests, fixtures, declarations${excluded.length > 0 ? ", excluded files" : ""} and node_modules do not count.`,
    );
  });
  // Node and guests load a file by its real path.
  return [...new Set(files.map((file) => portable(path.relative(process.cwd(), fs.realpathSync(file)))))].sort();
}

/**
 * Returns the source files that match a pattern. A file named exactly is included even if it looks like a test, or its
 * name contains glob characters.
 */
function matching(pattern: string, excluded: readonly string[], globSync: Glob): string[] {
  if (isFile(pattern)) {
    const isExcluded =
      excluded.length > 0 && globSync(excluded, { absolute: true }).includes(portable(path.resolve(pattern)));
    return CODE.test(pattern) && !isExcluded ? [pattern] : [];
  }
  const hasPackages = pattern.includes("node_modules");
  const ignore = [...excluded, ...(hasPackages ? [] : ["**/node_modules/**"])];
  // Filter out packages again: `ignore` shortens the search, but its globs match nothing outside the working directory.
  const isOwn = (file: string): boolean => hasPackages || !file.includes("node_modules/");
  return globSync(pattern, { ignore }).filter((file) => CODE.test(file) && !TEST.test(file) && isOwn(file));
}

/** Reads the files to mutate. Throws UsageError if a file is unreadable or too large. */
export function readSources(files: readonly string[]): SourceTexts {
  const options = { bytesMax: SOURCE_BYTES_MAX, escapesInvalidBytes: true };
  // Turn each invalid UTF-8 byte into U+FFFD, as Node does when it loads the file.
  return new Map(files.map((file) => [file, readTextFile(file, options).replace(/\p{Surrogate}/gu, "\uFFFD")]));
}
