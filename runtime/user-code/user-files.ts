/**
 * Prepares this process for importing users' files: TypeScript is loaded through tsx, and "seedbed" resolves to the
 * running copy of Seedbed.
 *
 * Seedbed itself runs compiled, from the package or from its own bundle (loader/build.mjs). It registers tsx only for
 * the first file that may need it, because that takes a third of a worker's start-up time.
 */
import { readFileSync } from "node:fs";
import Module from "node:module";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { builtUrl, bundleUrl, isBuilt } from "../loader/build.mjs";
import { installGuards } from "../guards/guards.ts";
import { entryPointsOfPlain, importsOf, specifiersIn } from "./imports.ts";
import { registerHooks } from "../loader/hooks.mjs";
import { overlayFolder } from "../loader/overlay.mjs";
import { IS_NOTING, noteLookup, noteRead } from "../loader/read-files.mjs";
import { noteRealReads } from "../loader/real-reads.mjs";
import { isInPackages } from "../files/paths.ts";
import { ENTRY_POINTS } from "../sources/layers.ts";
import { registerTypeScript } from "../loader/typescript.mjs";
import { testFile } from "./vitest-worker.ts";

const IS_COMPILED = !import.meta.url.endsWith(".ts");
const OWN_URL = bundleUrl ?? new URL("../..", import.meta.url).href;

if (IS_NOTING) noteRealReads(OWN_URL);

let readyForPlain: Promise<void> | null = null;
let readyForAll: Promise<void> | null = null;

/**
 * Prepares this process to import the user's `file`, or any file if it is omitted. Later calls wait for preparation
 * that is under way.
 */
export async function prepareForUserFiles(file?: string): Promise<void> {
  const mayPreload = readyForAll === null && file !== undefined && bundleUrl !== null && overlayFolder() === null;
  const entryPoints = mayPreload ? entryPointsOfPlain(file) : null;
  if (entryPoints !== null) readyForPlain ??= prepareForPlain(entryPoints);
  else readyForAll ??= prepareForAll(mayPreload ? specifiersIn(file) : []);
  await (readyForAll ?? readyForPlain);
}

/**
 * Puts the entry points of Seedbed that `file` and its imports `require` into the CommonJS cache. This is needed when
 * Seedbed runs without a bundle, because `require` cannot load its TypeScript.
 */
export async function preloadRequired(file: string): Promise<void> {
  if (!isBuilt() || bundleUrl !== null) return;
  const text = importsOf(file).files.map((each) => readFileSync(each, "utf8"));
  for (const [, name] of text.join().matchAll(/require\(\s*["'`](seedbed[\w/-]*)/g)) {
    if (!Object.hasOwn(ENTRY_POINTS, name!)) continue;
    const require = Module.createRequire(file);
    require.cache[require.resolve(name!)] = { exports: await import(name!), loaded: true } as NodeJS.Module;
  }
}

async function prepareForAll(specifiers: readonly string[]): Promise<void> {
  // Install the guards permanently, before any user file is loaded. A reference that a module saves at load time, such
  // as `const later = setTimeout`, is then guarded in runs, and calls the real function outside of them.
  installGuards();
  await readyForPlain;
  await preload(specifiers);
  if (readyForPlain === null) await registerRealReads();
  if (IS_COMPILED || isBuilt()) await registerTypeScript();
  // Node calls the most recently registered hook first, so register our hook after tsx, even if it was registered
  // before.
  await registerSelf();
}

async function prepareForPlain(entryPoints: readonly string[]): Promise<void> {
  installGuards();
  await preload(entryPoints);
  // tsx enables source maps too, and stack traces must be the same with and without tsx.
  process.setSourceMapsEnabled(true);
  await registerRealReads();
  await registerSelf();
}

/**
 * Imports the entry points of Seedbed among `specifiers` before loader hooks are registered. Afterwards, each import
 * within the bundle costs a message to the loader's thread.
 */
async function preload(specifiers: readonly string[]): Promise<void> {
  // Skip seedbed/vitest, which the loader hook replaces. Errors are ignored here: they recur when the user's file
  // imports the entry point.
  const urls = Object.entries(entryUrls()).filter(([name]) => specifiers.includes(name) && name !== "seedbed/vitest");
  for (const [, url] of urls) await import(url).catch(() => {});
}

function entryUrls(): Record<string, string> {
  const urlOf = (folder: string): string =>
    builtUrl(new URL(`../../${folder}/index.${IS_COMPILED ? "js" : "ts"}`, import.meta.url).href);
  return Object.fromEntries(Object.entries(ENTRY_POINTS).map(([specifier, folder]) => [specifier, urlOf(folder)]));
}

async function registerRealReads(): Promise<void> {
  if (IS_NOTING) await registerHooks(new URL("../loader/real-reads.mjs", import.meta.url), OWN_URL);
}

async function registerSelf(): Promise<void> {
  const entryPointUrls = entryUrls();
  const given = { entryPointUrls, bundle: bundleUrl, skipsTests: testFile() === undefined };
  await registerHooks(new URL("../loader/self.mjs", import.meta.url), given);
  if (isBuilt()) redirectRequire(entryPointUrls);
}

/**
 * Makes `require("seedbed")` resolve to the running bundle. `require` bypasses hooks in the loader's thread, and would
 * load a second, unbundled copy of Seedbed.
 */
function redirectRequire(entryPointUrls: Record<string, string>): void {
  const loader = Module as unknown as { _resolveFilename(request: string, ...rest: unknown[]): string };
  const resolve = loader._resolveFilename.bind(loader);
  loader._resolveFilename = (request, ...rest) => {
    if (Object.hasOwn(entryPointUrls, request)) return fileURLToPath(entryPointUrls[request]!);
    const importer = (rest[0] as NodeJS.Module | undefined)?.filename;
    if (importer) noteLookup(request, importer, true);
    const file = resolve(request, ...rest);
    if (path.isAbsolute(file)) noteRead(file, isInPackages(file) ? "kept" : "commonjs");
    return file;
  };
}
