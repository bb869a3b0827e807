/** The real paths that the guests of this process have read, listed or missed. A cached result depends on them. */
import { noteRead } from "../../loader/read-files.mjs";

export const touchedPaths: Set<string> = new Set();

export function touch(file: string): void {
  if (!touchedPaths.has(file)) noteRead(file);
  touchedPaths.add(file);
}
