// Under `campaign --watch`, each process and thread appends the paths that it reads to one file (cli/watch/files.ts). A message
// would not do: the process may be in an endless loop next, or end before it has loaded a command.
import fs from "node:fs";
import { isBuiltin } from "node:module";
import * as path from "node:path";

/** The environment variable that names the file. */
export const READ_FILES_VARIABLE = "SEEDBED_READ_FILES";

// A file may be read inside a simulated host, where the file system is guarded.
const { existsSync, writeSync } = fs;
const list = process.env[READ_FILES_VARIABLE];
const descriptor = list ? fs.openSync(list, "a") : null;
const noted = new Set();

export const IS_NOTING = descriptor !== null;

export function noteRead(file, how = "reloaded") {
  if (!IS_NOTING) return;
  const line = `${JSON.stringify([file, how])}\n`;
  if (noted.has(line)) return;
  noted.add(line);
  writeSync(descriptor, line);
  // The nearest package.json gives a module its format and its `imports`.
  if (isProgramPart(how)) noteNearest(path.dirname(file), "package.json");
}

export function isProgramPart(how) {
  return ["reloaded", "kept", "commonjs"].includes(how);
}

/** Notes a search for `name` in a folder and in those above it. Returns the path at which it ends, or null. */
export function noteNearest(folder, name, how = "consulted") {
  if (!IS_NOTING) return null;
  const file = path.join(folder, name);
  noteRead(file, how);
  if (existsSync(file)) return file;
  return path.dirname(folder) === folder ? null : noteNearest(path.dirname(folder), name, how);
}

/** Notes where Node looks for a module, by the rules of its documentation. It does that without node:fs. */
export function noteLookup(request, importer, isRequired = false) {
  if (!IS_NOTING || isBuiltin(request) || /^(?:#|\w\w+:)/.test(request)) return;
  const folder = path.dirname(importer);
  if (request.startsWith(".") || path.isAbsolute(request)) {
    const target = path.resolve(folder, request);
    if (target.includes("node_modules")) return;
    for (const end of isRequired ? ["", ".js", ".json", `${path.sep}index.js`] : [""]) noteRead(target + end, "probed");
    if (isRequired) noteRead(path.join(target, "package.json"), "consulted");
    return;
  }
  const name = request.split("/", request.startsWith("@") ? 2 : 1);
  const found = noteNearest(folder, path.join("node_modules", ...name), "probed");
  if (found !== null) noteRead(path.join(found, "package.json"), "consulted");
}
