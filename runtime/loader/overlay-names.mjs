// Makes the files that an overlay (overlay.mjs) adds or hides appear so to CommonJS, and to the synchronous functions
// of node:fs. The modules and files of unmodified programs are found with those functions too.
import fs from "node:fs";
import Module from "node:module";
import * as path from "node:path";
import { fileURLToPath } from "node:url";

/**
 * Patches node:fs and the resolver of CommonJS. `added` and `hidden` are sets of real paths, and `texts` has the text
 * of each added file. Added files and their new folders get the metadata of the real file `model` and of `folder`.
 */
export function overlayNames({ added, hidden, texts, folder, model }) {
  const { existsSync, readdirSync, readFileSync, realpathSync } = fs;
  const folders = new Set();
  for (const file of added) for (let at = path.dirname(file); !existsSync(at); at = path.dirname(at)) folders.add(at);
  const isNew = (file) => added.has(file) || folders.has(file);
  const realOf = (file) => {
    if (existsSync(file)) return realpathSync(file);
    return path.dirname(file) === file ? file : path.join(realOf(path.dirname(file)), path.basename(file));
  };
  const names = new Set([...added, ...hidden, ...folders].map((file) => path.basename(file)));
  const absoluteOf = (given) => path.resolve(given instanceof URL ? fileURLToPath(given) : String(given));
  /** Returns the real path of an argument of node:fs, or null if the overlay cannot concern that file. */
  const fileOf = (given) => (names.has(path.basename(absoluteOf(given))) ? realOf(absoluteOf(given)) : null);
  /** Wraps a function of node:fs. It gets a missing path for a hidden file, and `ofNew` answers for a new one. */
  const wrap = (original, ofNew) => (given, options) => {
    const file = fileOf(given);
    if (isNew(file)) return ofNew(file, options);
    return original(hidden.has(file) ? path.join(folder, "hidden", path.basename(file)) : given, options);
  };
  const statusOf = (file, options) => {
    if (folders.has(file)) return fs.statSync(folder, options);
    return Object.assign(fs.statSync(model, options), { size: Buffer.byteLength(texts.get(file)) });
  };
  fs.existsSync = wrap(existsSync, () => true);
  fs.statSync = wrap(fs.statSync, statusOf);
  fs.lstatSync = wrap(fs.lstatSync, statusOf);
  fs.realpathSync = wrap(realpathSync, (file) => file);
  fs.realpathSync.native = wrap(realpathSync.native, (file) => file);
  fs.readFileSync = wrap(readFileSync, (file, options) => {
    const encoding = typeof options === "string" ? options : options?.encoding;
    return encoding ? Buffer.from(texts.get(file)).toString(encoding) : Buffer.from(texts.get(file));
  });
  fs.readdirSync = (given, options) => {
    const parent = realOf(absoluteOf(given));
    const nameOf = (entry) => String(entry.name ?? entry);
    const entryOf = (file) => {
      const name = path.basename(file);
      const type = folders.has(file) ? fs.constants.UV_DIRENT_DIR : fs.constants.UV_DIRENT_FILE;
      return options?.withFileTypes ? new fs.Dirent(name, type, parent) : name;
    };
    const onDisk = folders.has(parent) ? [] : readdirSync(given, options);
    const kept = onDisk.filter((entry) => !hidden.has(path.join(parent, nameOf(entry))));
    const more = [...added, ...folders].filter((file) => path.dirname(file) === parent).map(entryOf);
    return more.length === 0 ? kept : [...kept, ...more].sort((x, y) => (nameOf(x) < nameOf(y) ? -1 : 1));
  };
  const findPath = Module._findPath;
  Module._findPath = (request, paths, ...rest) => {
    const found = findPath(request, paths, ...rest);
    if (found && !hidden.has(found)) return found;
    const extensions = Object.keys(Module._extensions);
    const endings = ["", ...extensions, ...extensions.map((extension) => `${path.sep}index${extension}`)];
    const stems = (path.isAbsolute(request) ? [""] : (paths ?? [])).map((base) => path.resolve(base, request));
    return (
      stems.flatMap((stem) => endings.map((ending) => fileOf(stem + ending))).find((file) => added.has(file)) ?? false
    );
  };
}
