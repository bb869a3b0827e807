// Records which files to watch for `campaign --watch`. Each process and thread appends the paths that it reads to a
// shared list file (cli/watch/files.ts). Messages would be unreliable: the process may enter an endless loop next, or
// exit before it has loaded a command.
import fs from "node:fs";
import { isBuiltin } from "node:module";
import * as path from "node:path";

/** The environment variable that holds the path of the list of files that were read. */
export const READ_FILES_VARIABLE = "SEEDBED_READ_FILES";

// Save the real functions: reads are also recorded inside a simulated host, where node:fs is forbidden.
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
  // Also watch the nearest package.json, which determines a module's format and its `imports`.
  if (isProgramPart(how)) noteNearest(path.dirname(file), "package.json");
}

export function isProgramPart(how) {
  return ["reloaded", "kept", "commonjs"].includes(how);
}

/**
 * Searches a folder and its ancestors for `name`, and records each path tried. Returns the path found. Null if there is
 * none, or if this process records no reads.
 */
export function noteNearest(folder, name, how = "consulted") {
  if (!IS_NOTING) return null;
  const file = path.join(folder, name);
  noteRead(file, how);
  if (existsSync(file)) return file;
  return path.dirname(folder) === folder ? null : noteNearest(path.dirname(folder), name, how);
}

/**
 * Records the paths that Node tries when it resolves a module. Node does not use node:fs for that, so this follows its
 * documented algorithm.
 */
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
