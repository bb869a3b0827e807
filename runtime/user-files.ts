/**
 * Prepares this process for importing files of users: TypeScript goes through tsx, and "seedbed" is the tool that is
 * running.
 *
 * The tool itself runs compiled, from the package or from its own build (build.mjs), and registers tsx at the first such
 * file only.
 */
import { readFileSync } from "node:fs";
import Module from "node:module";
import { fileURLToPath } from "node:url";
import { builtUrl, bundleUrl, isBuilt } from "./loader/build.mjs";
import { installGuards } from "./guards.ts";
import { importsOf } from "./imports.ts";
import { registerHooks } from "./loader/hooks.mjs";
import { ENTRY_POINTS } from "./layers.ts";
import { registerTypeScript } from "./loader/typescript.mjs";
import { testFile } from "./vitest-worker.ts";

let ready: Promise<void> | null = null;

/** Does its work once; later calls wait for the same. */
export function prepareForUserFiles(): Promise<void> {
  ready ??= prepare();
  return ready;
}

/** `require` cannot load the tool's TypeScript. Without a bundle, this imports what `file` and its imports will require. */
export async function preloadRequired(file: string): Promise<void> {
  if (!isBuilt() || bundleUrl !== null) return;
  const text = importsOf(file).files.map((each) => readFileSync(each, "utf8"));
  for (const [, name] of text.join().matchAll(/require\(\s*["'`](seedbed[\w/-]*)/g)) {
    if (!Object.hasOwn(ENTRY_POINTS, name!)) continue;
    const require = Module.createRequire(file);
    require.cache[require.resolve(name!)] = { exports: await import(name!), loaded: true } as NodeJS.Module;
  }
}

async function prepare(): Promise<void> {
  // Before the first of them is loaded, and for good: what a module takes at its top, such as `const later =
  // setTimeout`, is then guarded in runs, and passes through outside of them.
  installGuards();
  const isCompiled = !import.meta.url.endsWith(".ts");
  if (isCompiled || isBuilt()) await registerTypeScript();
  const extension = isCompiled ? "js" : "ts";
  const faces: Record<string, string> = {};
  for (const [specifier, folder] of Object.entries(ENTRY_POINTS))
    faces[specifier] = builtUrl(new URL(`../${folder}/index.${extension}`, import.meta.url).href);
  const given = { faces, bundle: bundleUrl, skipsTests: testFile() === undefined };
  await registerHooks(new URL("./loader/self.mjs", import.meta.url), given);
  if (isBuilt()) redirectRequire(faces);
}

/** `require` passes no hook in the loader's thread, and would load a second, unbundled copy of the tool. */
function redirectRequire(faces: Record<string, string>): void {
  const loader = Module as unknown as { _resolveFilename(request: string, ...rest: unknown[]): string };
  const resolve = loader._resolveFilename.bind(loader);
  loader._resolveFilename = (request, ...rest) =>
    Object.hasOwn(faces, request) ? fileURLToPath(faces[request]!) : resolve(request, ...rest);
}
