/** The source files, for the tests that read them all. */
import { globSync } from "tinyglobby";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { readPage, repository } from "../docs/pages.ts";

/** The text of each TypeScript file of the layers, by its path. Tests and their fixtures are left out. */
export const SOURCES: ReadonlyMap<string, string> = new Map(
  globSync(`{${SOURCE_FOLDERS.join(",")}}/**/*.{ts,tsx}`, {
    cwd: repository,
    ignore: ["**/node_modules/**", "**/*.{test,fixture}.*", "**/planted-*"],
  })
    .sort()
    .map((file) => [file, readPage(file)]),
);
