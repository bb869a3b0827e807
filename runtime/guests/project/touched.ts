/**
 * The real paths that this process's guests have read, listed or found missing. A cached result is valid while they are
 * unchanged.
 */
import { noteRead } from "../../loader/read-files.mjs";

export const touchedPaths: Set<string> = new Set();

export function touch(file: string): void {
  if (!touchedPaths.has(file)) noteRead(file);
  touchedPaths.add(file);
}
