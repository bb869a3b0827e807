/** Where the tool is, and which version: what every command needs, apart from what only few do. */
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";

/** The folder that holds the rooms: the repository, or dist/ of the package. */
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
