// Maps stack frames in a bundle back to the original files. Node's own support would read every source map at start-up,
// whereas this reads a map only when a stack trace needs it.
import fs from "node:fs";
import { SourceMap } from "node:module";
import * as path from "node:path";
import { pathToFileURL } from "node:url";

// Save the real function: a stack trace may be formatted inside a simulated host, where node:fs is forbidden.
const { readFileSync } = fs;

export function mapStacks(folder) {
  const prefix = `${pathToFileURL(folder).href}/`;
  const maps = new Map();
  const placeOf = (name, line, column) => {
    if (!maps.has(name)) maps.set(name, readMap(path.join(folder, `${name}.map`)));
    const { originalSource, originalLine, originalColumn } = maps.get(name)?.findEntry(line - 1, column - 1) ?? {};
    if (originalSource === undefined) return `${prefix}${name}:${line}:${column}`;
    return `${path.join(folder, decodeURIComponent(originalSource))}:${originalLine + 1}:${originalColumn + 1}`;
  };
  // A file that went through tsx appears with its path instead of its URL.
  const starts = [prefix, folder + path.sep].map((start) => start.replace(/[^\w/]/g, "\\$&"));
  const frame = new RegExp(`(?:${starts.join("|")})([\\w-]+\\.js):(\\d+):(\\d+)`, "g");
  const format = Error.prepareStackTrace;
  Error.prepareStackTrace = (error, sites) => {
    const stack = format(error, sites);
    if (typeof stack !== "string") return stack;
    // Also remove `?load=N` (user-code/reload.ts): a program must not see how often its file was reloaded.
    return stack.replace(frame, (_all, ...place) => placeOf(...place)).replace(/\?load=\d+(?=:\d)/g, "");
  };
}

/**
 * Reads a source map. Returns null if it is missing, for example because Seedbed was upgraded while a server was
 * running.
 */
function readMap(file) {
  try {
    return new SourceMap(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    return null;
  }
}
