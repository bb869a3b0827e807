/** Handles the differences of Windows and macOS from Linux. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../command/errors.ts";

export function demandUnix(feature: string): void {
  if (process.platform === "win32") throw new UsageError(`${feature} needs Linux or macOS. On Windows, use WSL.`);
}

/** True if `file` exists only because the file system ignores the letter case of a path component below `top`. */
export function isMiscased(file: string, top: string): boolean {
  if (process.platform === "linux" || file.length <= top.length || !file.startsWith(top)) return false;
  const { dir, base } = path.parse(file);
  return (fs.existsSync(file) && !fs.readdirSync(dir).includes(base)) || isMiscased(dir, top);
}
