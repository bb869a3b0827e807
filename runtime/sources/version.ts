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

/** Returns the path of a page of the manual for display: relative to the working directory if it is inside that. */
export function manualPath(page: string): string {
  const file = path.join(packageRoot(), "docs", page);
  const relative = path.relative(process.cwd(), file);
  return relative.startsWith("..") ? file : relative;
}

export function toolVersion(): string {
  const file = path.join(packageRoot(), "package.json");
  return fs.existsSync(file) ? (JSON.parse(fs.readFileSync(file, "utf8")) as { version: string }).version : "0.0.0";
}
