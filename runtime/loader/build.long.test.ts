/** The boot of a tool of two files in a folder of its own, as a repository or a mutant has it. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, it } from "vitest";
import { initialize, load, resolve } from "./self.mjs";

const LOADER = import.meta.dirname;
let folder = "";

beforeEach(() => {
  folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-build-")));
  fs.cpSync(path.join(LOADER, "..", "boot.mjs"), path.join(folder, "runtime", "boot.mjs"));
  for (const name of fs.readdirSync(LOADER).filter((each) => each.endsWith(".mjs")))
    fs.cpSync(path.join(LOADER, name), path.join(folder, "runtime", "loader", name));
  fs.symlinkSync(path.join(LOADER, "../../node_modules"), path.join(folder, "node_modules"));
  write("package.json", JSON.stringify({ type: "module", sideEffects: false, exports: {} }));
  write("main.ts", `import "./said.ts";\nimport { fail } from "./inner/fail.ts";\nfail();\n`);
  write("said.ts", `console.log("first" satisfies string);\n`);
  fs.mkdirSync(path.join(folder, "inner"));
  write(
    "inner/fail.ts",
    `type Unused = {\n  readonly a: string;\n};\nexport function fail(): void {\n  console.log(import.meta.url, new Error("here").stack);\n}\n`,
  );
});

afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

function write(name: string, text: string): void {
  fs.writeFileSync(path.join(folder, name), text);
}

function boot(more = {}, ...args): string {
  const env = { ...process.env, ...more };
  return execFileSync(process.execPath, ["runtime/boot.mjs", "main.ts", ...args], {
    cwd: folder,
    env,
    encoding: "utf8",
  });
}

function builds(): readonly string[] {
  return fs.readdirSync(path.join(folder, ".built", "main-ts"));
}

it("builds once, and again when a source has changed", async () => {
  // A source that was written just before its build is not trusted.
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(boot()).toContain("first");
  expect(boot()).toContain("first");
  expect(builds()).toHaveLength(1);
  write("said.ts", `console.log("other" satisfies string);\n`);
  expect(boot()).toContain("other");
  expect(builds()).toHaveLength(2);
});

it("does not use the bundle of the clone from which it was copied", async () => {
  await new Promise((resolve) => setTimeout(resolve, 50));
  boot();
  const original = folder;
  folder = `${original}-copy`;
  fs.cpSync(original, folder, { recursive: true, verbatimSymlinks: true });
  fs.rmSync(original, { recursive: true });
  expect(boot()).toContain(pathToFileURL(path.join(folder, "inner/fail.ts")).href);
});

it("uses a bundle again after a return to its sources, and removes old ones that no process holds", async () => {
  const say = async (word) => {
    write("said.ts", `console.log("${word}");\n`);
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(boot()).toContain(word);
  };
  for (const word of ["held", "old", "held"]) await say(word);
  const [held, old] = builds();
  expect(builds()).toHaveLength(2);
  write(`.built/main-ts/${held}/held-by-${process.pid}`, "");
  for (const word of ["one", "two", "three", "four"]) await say(word);
  expect(builds()).toHaveLength(5);
  expect([held, old].map((name) => builds().includes(name))).toEqual([true, false]);
});

it("runs the bundle of its parent, although a source has changed", () => {
  boot();
  write("said.ts", `console.log("other");\n`);
  expect(boot({ SEEDBED_BUNDLE: `${pathToFileURL(folder)}/.built/main-ts/${builds()[0]}/` })).toContain("first");
});

it("leaves each source its place: import.meta.url, and lines of stacks", () => {
  const text = boot();
  expect(text).toContain(`${folder}/inner/fail.ts Error: here`);
  expect(text).toContain(`${folder}/inner/fail.ts:5:`);
  expect(text).toContain(`${folder}/main.ts:3:`);
});

it("reports a source that does not compile by its name", () => {
  write("said.ts", "const = 1;\n");
  expect(() => boot()).toThrow(/said\.ts:1:6/);
});

it("keeps only the files of the bundle from the later hooks", () => {
  const bundle = `${pathToFileURL(folder)}/inner/`;
  const next = () => ({ url: "next", source: "next" });
  initialize({ entryPointUrls: {}, bundle });
  const { url } = resolve("./fail.ts", { parentURL: `${bundle}main.js` }, next);
  expect(load(url, {}, next).source).toContain("function fail");
  expect(resolve("zod", { parentURL: url }, next)).toEqual(next());
  expect(resolve("./fail.ts", { parentURL: import.meta.url }, next)).toEqual(next());
  expect(load(import.meta.url, {}, next)).toEqual(next());
});

it("runs a single run from the sources instead of waiting for a bundle", () => {
  expect(boot({}, "run")).toContain(`${folder}/inner/fail.ts:5:`);
  expect(fs.existsSync(path.join(folder, ".built"))).toBe(false);
});
