/** The location and version of this copy of Seedbed. Every command needs them, so this file imports little. */
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";

/** Returns the folder that contains Seedbed's layers: the repository, or dist/ of the installed package. */
export function toolRoot(): string {
  return path.resolve(path.dirname(fileURLToPath(import.meta.url)), "..", "..");
}

/** The folder with package.json and the manual: the repository, or the installed package. */
export function packageRoot(): string {
  return fs.existsSync(path.join(toolRoot(), "package.json")) ? toolRoot() : path.dirname(toolRoot());
}

export function toolVersion(): string {
  const file = path.join(packageRoot(), "package.json");
  return fs.existsSync(file) ? (JSON.parse(fs.readFileSync(file, "utf8")) as { version: string }).version : "0.0.0";
}
