// Under `campaign --watch`, each process and thread appends the paths that it reads to one file (cli/watch/files.ts). A message
// would not do: the process may be in an endless loop next, or end before it has loaded a command.
import fs from "node:fs";

/** The environment variable that names the file. */
export const READ_FILES_VARIABLE = "SEEDBED_READ_FILES";

// A file may be read inside a simulated host, where the file system is guarded.
const { writeSync } = fs;
const list = process.env[READ_FILES_VARIABLE];
const descriptor = list ? fs.openSync(list, "a") : null;
const noted = new Set();

/**
 * `how` says when a change takes effect. "reloaded": in the next round. "kept": only in a new process. "commonjs": likewise, and
 * the module also holds on to other files, so that every change needs a new process.
 */
export function noteRead(file, how = "reloaded") {
  if (descriptor === null) return;
  const line = `${JSON.stringify([file, how])}\n`;
  if (!noted.has(line)) writeSync(descriptor, line);
  noted.add(line);
}
