/** Extracts the `@example` tags of doc comments, and compiles them as a user's files. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { globSync } from "tinyglobby";
import { SOURCE_FOLDERS } from "../../../runtime/sources/layers.ts";
import { readPage, repository } from "../pages.ts";
import { parseComment, withoutMargin } from "./comment.ts";

/** Returns the code of every example in the sources, by a file name that has the path and line of its comment. */
export function examplesOfSources(): Map<string, string> {
  const patterns = ["index.ts", ...SOURCE_FOLDERS.map((folder) => `${folder}/**/*.ts`)];
  const found = new Map<string, string>();
  for (const file of globSync(patterns, { cwd: repository, ignore: ["**/node_modules", "**/*.test.ts"] })) {
    const source = readPage(file);
    if (!source.includes("@example")) continue;
    for (const { 1: body, index } of source.matchAll(/^ *\/\*\*(.*?)\*\//gms)) {
      const line = source.slice(0, index).split("\n").length;
      for (const [i, code] of parseComment(withoutMargin(body!)).examples.entries())
        found.set(`${file}/line-${line}-example-${i + 1}.mts`, code);
    }
  }
  return found;
}

/**
 * Writes the examples into a project's folder, and returns the errors of the type checker. With `checksPackages`, those
 * include the errors in the declarations of installed packages.
 */
export function compileExamples(folder: string, examples: ReadonlyMap<string, string>, checksPackages = false): string {
  for (const [name, code] of examples) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), code);
  }
  const config = {
    extends: path.join(repository, "tsconfig.json"),
    // All strict checks of the repository apply, but an example need not annotate the types of its exports.
    compilerOptions: {
      rootDir: ".",
      typeRoots: [path.join(repository, "node_modules/@types")],
      declaration: false,
      isolatedDeclarations: false,
      skipLibCheck: checksPackages ? false : undefined,
    },
    files: [...examples.keys()],
    include: [],
  };
  fs.writeFileSync(path.join(folder, "tsconfig.json"), JSON.stringify(config));
  const compiler = path.join(repository, "node_modules/.bin/tsc");
  return spawnSync(compiler, ["--pretty", "false"], { cwd: folder, encoding: "utf8" }).stdout;
}
