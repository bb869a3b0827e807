/** Functions on paths of the real machine that do not access the file system. */
import * as path from "node:path";

export function isInPackages(file: string): boolean {
  return /[\\/]node_modules(?:[\\/]|$)/.test(file);
}

/** Returns a directory and all its ancestors, nearest first. */
export function ancestorsOf(folder: string): string[] {
  const parent = path.dirname(folder);
  return parent === folder ? [folder] : [folder, ...ancestorsOf(parent)];
}

export function isWithin(file: string, folder: string, separator: string = path.sep): boolean {
  return file === folder || file.startsWith(folder.endsWith(separator) ? folder : folder + separator);
}
