// An overlay gives a process and its children other text for some source files, which stay untouched on disk. It is a folder
// with the texts; what is built from them is kept there too, apart from the ordinary caches.
//
// This file is also the loader hook that applies it, called by Node either in the main thread or, on old majors, in the loader's.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import * as path from "node:path";
import { fileURLToPath } from "node:url";

/** The environment variable that names the folder. */
export const OVERLAY_VARIABLE = "SEEDBED_OVERLAY";

const TEXTS = "texts.json";
const folder = process.env[OVERLAY_VARIABLE] || null;
const texts = new Map(folder === null ? [] : JSON.parse(fs.readFileSync(path.join(folder, TEXTS), "utf8")));

/** `given` maps real, absolute paths to their texts. */
export function writeOverlay(into, given) {
  fs.mkdirSync(into, { recursive: true });
  fs.writeFileSync(path.join(into, TEXTS), JSON.stringify([...given]));
}

/** Null if this process has no overlay. */
export function overlayFolder() {
  return folder;
}

/** Undefined for a file that is read from disk. */
export function overlaidText(file) {
  return texts.get(file);
}

let areReadsOverlaid = false;

/** Node and tsx read CommonJS files themselves, past every hook. Needed once in each thread that loads modules. */
export function overlayReads() {
  if (areReadsOverlaid) return;
  areReadsOverlaid = true;
  const { readFileSync, promises } = fs;
  const { readFile } = promises;
  const textOf = (file, encoding) =>
    encoding === "utf8" ? texts.get(file instanceof URL ? fileURLToPath(file) : file) : undefined;
  fs.readFileSync = (file, encoding) => textOf(file, encoding) ?? readFileSync(file, encoding);
  promises.readFile = async (file, encoding) => textOf(file, encoding) ?? readFile(file, encoding);
  syncBuiltinESMExports();
}

export function initialize() {
  overlayReads();
}

export function load(url, context, nextLoad) {
  const loaded = nextLoad(url, context);
  const source = url.startsWith("file:") ? texts.get(fileURLToPath(url)) : undefined;
  if (source === undefined) return loaded;
  // Without a source, the CommonJS loader reads the file itself.
  const overlaid = (result) => (result.source == null ? result : { ...result, source });
  return loaded instanceof Promise ? loaded.then(overlaid) : overlaid(loaded);
}
