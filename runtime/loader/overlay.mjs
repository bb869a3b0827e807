// An overlay changes, adds or hides some source files for a process and its children, and leaves the files on disk
// unchanged. It is a folder that contains the substitute texts, and also the bundles built from them.
//
// This file is also the loader hook that applies the overlay. Node calls it in the main thread or, on old versions, in
// the loader's thread.
import fs from "node:fs";
import Module, { syncBuiltinESMExports } from "node:module";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { overlayNames } from "./overlay-names.mjs";
import { installProbes, withoutProbes } from "./probes.mjs";

/** The environment variable that holds the path of the overlay's folder. */
export const OVERLAY_VARIABLE = "SEEDBED_OVERLAY";

const TEXTS = "texts.json";
const folder = process.env[OVERLAY_VARIABLE] || null;
const texts = new Map(folder === null ? [] : JSON.parse(fs.readFileSync(path.join(folder, TEXTS), "utf8")));
/** The files of the overlay that are not on the disk. */
const added = new Set([...texts.keys()].filter((file) => texts.get(file) !== null && !fs.existsSync(file)));

if (folder !== null) installProbes();

/**
 * Creates an overlay in the folder `into`. `given` maps real, absolute file paths to their substitute texts, or to null
 * for a file that is to be absent.
 */
export function writeOverlay(into, given) {
  fs.mkdirSync(into, { recursive: true });
  fs.writeFileSync(path.join(into, TEXTS), JSON.stringify([...given]));
}

/** Returns the folder of this process's overlay, or null if it has none. */
export function overlayFolder() {
  return folder;
}

/** Returns the overlay's text for a file without probes, or undefined if the overlay does not replace that file. */
export function overlaidText(file) {
  const text = probedText(file);
  return text && withoutProbes(text);
}

/** Like `overlaidText`, but keeps the probes of `campaign --changed` (probes.mjs). */
export function probedText(file) {
  return texts.get(file) ?? undefined;
}

let areReadsOverlaid = false;

/**
 * Patches node:fs to return the overlay's texts, because Node and tsx read CommonJS files without calling loader hooks.
 * Call it in each thread that loads modules.
 */
export function overlayReads() {
  if (areReadsOverlaid) return;
  areReadsOverlaid = true;
  const { readFileSync, promises } = fs;
  const { readFile } = promises;
  const textOf = (file, encoding) =>
    encoding === "utf8" ? texts.get(file instanceof URL ? fileURLToPath(file) : file) : undefined;
  fs.readFileSync = (file, encoding) => textOf(file, encoding) ?? readFileSync(file, encoding);
  promises.readFile = async (file, encoding) => textOf(file, encoding) ?? readFile(file, encoding);
  // Node reads a CommonJS file that an ES module imports with its own reference to the real function.
  const { _compile } = Module.prototype;
  Module.prototype._compile = function (code, file, ...rest) {
    const isReal = texts.get(file) && !added.has(file) && code === readFileSync(file, "utf8");
    return _compile.call(this, isReal ? texts.get(file) : code, file, ...rest);
  };
  const hidden = new Set([...texts.keys()].filter((file) => texts.get(file) === null));
  if (added.size + hidden.size > 0) overlayNames({ added, hidden, texts, folder, model: path.join(folder, TEXTS) });
  syncBuiltinESMExports();
}

export function initialize() {
  overlayReads();
}

export function resolve(specifier, context, nextResolve) {
  const isPath = added.size > 0 && /^(\.\.?\/|\/|file:)/.test(specifier) && URL.canParse(specifier, context.parentURL);
  const url = isPath ? new URL(specifier, context.parentURL) : null;
  if (url?.protocol === "file:" && added.has(fileURLToPath(url))) return { url: url.href, shortCircuit: true };
  return nextResolve(specifier, context);
}

export function load(url, context, nextLoad) {
  const file = url.startsWith("file:") ? fileURLToPath(url) : null;
  const source = probedText(file);
  // Node reads a file from the disk only if the context has no source.
  const loaded = nextLoad(url, added.has(file) ? { ...context, source } : context);
  if (source === undefined) return loaded;
  // A result without a source means that the CommonJS loader will read the file, through the patched node:fs.
  const overlaid = (result) => (result.source == null ? result : { ...result, source });
  return loaded instanceof Promise ? loaded.then(overlaid) : overlaid(loaded);
}
