/** `npm run typecheck` skips tests, and vitest ignores types. So tests that assert types are compiled here. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, inject, onTestFinished, test } from "vitest";
import { specifiersOf } from "../../runtime/user-code/imports-lexer.ts";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import "../cli/compiled.ts";

const repository = path.resolve(import.meta.dirname, "../..");

const TYPE_ASSERTION = /@ts-expect-error|\b(?:expectTypeOf|assertType)\b/;

function typeScriptFiles(folder: string): string[] {
  return fs.readdirSync(path.join(repository, folder), { withFileTypes: true }).flatMap((entry) => {
    const name = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return entry.name === "node_modules" ? [] : typeScriptFiles(name);
    return name.endsWith(".ts") ? [name] : [];
  });
}

function typeTests(): string[] {
  return [...SOURCE_FOLDERS, "tests"]
    .flatMap(typeScriptFiles)
    .filter((name) => /^tests\/|\/fixtures\/|\.(test|fixture)\.ts$/.test(name))
    .map((name) => path.join(repository, name))
    .filter((file) => file !== import.meta.filename && TYPE_ASSERTION.test(fs.readFileSync(file, "utf8")));
}

/**
 * Copies the files and what they import into `folder`. Where the build has declarations, these replace the source, which
 * `npm run typecheck` has already checked.
 */
function copyWithImports(files: readonly string[], folder: string): void {
  const dist = path.resolve(inject("compiledMain")!, "../..");
  const names = new Set(files.map((file) => path.relative(repository, file)));
  for (const name of names) {
    const declared = name.replace(/(?<!\.d)\.(m?)[jt]s$/, ".d.$1ts");
    const choices = [dist, repository].map((root) => [root, declared]).concat([[repository, name]]);
    const [root, own] = choices.find((parts) => fs.existsSync(path.join(...parts))) ?? [];
    // What looks like an import may be part of a string.
    if (root === undefined) continue;
    fs.cpSync(path.join(root, own), path.join(folder, own));
    for (const specifier of specifiersOf(fs.readFileSync(path.join(root, own), "utf8"), { mayHaveJsx: false }))
      if (/^\..*\.m?[jt]s$/.test(specifier)) names.add(path.join(name, "..", specifier));
  }
}

test("every test with assertions about types compiles, and a false assertion does not", () => {
  const files = typeTests();
  expect(files).toContain(path.join(repository, "run/settings.test.ts"));

  // Inside the repository, so that its packages resolve.
  const cache = path.join(repository, "node_modules/.cache");
  fs.mkdirSync(cache, { recursive: true });
  const folder = fs.mkdtempSync(path.join(cache, "type-tests-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.writeFileSync(path.join(folder, "false.mts"), "// @ts-expect-error\nexport const one: number = 1;\n");
  fs.writeFileSync(path.join(folder, "package.json"), '{ "type": "module" }');
  copyWithImports(files, folder);
  const copies = [...files.map((file) => path.relative(repository, file)), "false.mts"];
  const config = { extends: path.join(repository, "tsconfig.json"), files: copies, include: [] };
  fs.writeFileSync(path.join(folder, "tsconfig.json"), JSON.stringify(config));

  const compiler = path.join(repository, "node_modules/.bin/tsc");
  const { stdout } = spawnSync(compiler, ["--pretty", "false"], { cwd: folder, encoding: "utf8" });
  expect(stdout.trim().split("\n")).toEqual([expect.stringMatching(/^false\.mts\(1,1\): error TS2578/)]);
});
