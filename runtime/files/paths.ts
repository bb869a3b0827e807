/** Questions about real paths that need no file system. */
import * as path from "node:path";

export function isInPackages(file: string): boolean {
  return /[\\/]node_modules(?:[\\/]|$)/.test(file);
}

/** A directory and those above it, the nearest first. */
export function ancestorsOf(folder: string): string[] {
  const parent = path.dirname(folder);
  return parent === folder ? [folder] : [folder, ...ancestorsOf(parent)];
}
