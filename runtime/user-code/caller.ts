/** Parses stack traces to find the file that made a call. */
import { fileURLToPath } from "node:url";

/**
 * Matches a stack frame, "at name (PLACE)" or "at PLACE". The path may contain parentheses, as in "Program Files
 * (x86)".
 */
const FRAME = /^\s*at (?:async )?(?:(?!eval ).*? \()??((?:file:\/\/|\/|[A-Za-z]:[\\/]).*):(\d+):(\d+)\)?$/;

export type Frame = { readonly file: string; readonly line: string; readonly column: string };

/** Parses one line of a stack trace into its location. Null if the line is not a frame, or names no file. */
export function frameAt(text: string): Frame | null {
  const [, place, line, column] = FRAME.exec(text) ?? [];
  if (place === undefined) return null;
  const bare = place.replace(/\?.*$/, "");
  return { file: bare.startsWith("file:") ? fileURLToPath(bare) : bare, line: line!, column: column! };
}

/** Returns the innermost file in a stack trace for which `isOwn` is false, or null if there is none. */
export function callerIn(stack: string, isOwn: (file: string) => boolean): string | null {
  for (const line of stack.split("\n").slice(1)) {
    const file = frameAt(line)?.file ?? null;
    if (file !== null && !isOwn(file)) return file;
  }
  return null;
}

/**
 * Returns the module whose top-level code made a call, possibly through functions of other files. That is the last file
 * in the stack trace before the module loader's frames. Null if the trace names no such file.
 */
export function loadedIn(stack: string, isOwn: (file: string) => boolean): string | null {
  let loaded: string | null = null;
  for (const line of stack.split("\n").slice(1)) {
    const file = frameAt(line)?.file ?? null;
    if (file !== null && isOwn(file)) continue;
    // Stop at Node's loader, at a module that awaits its imports, or at another package, such as a test runner's
    // loader.
    const isOtherPackage = ![undefined, packageOf(loaded)].includes(packageOf(file));
    if (loaded !== null && (isOtherPackage || /^\s+at async |\(?node:/.test(line))) break;
    loaded = file ?? loaded;
  }
  return loaded;
}

/** Returns the folder of the package in node_modules that contains this file, or undefined. */
export function packageOf(file: string | null): string | undefined {
  return /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(file ?? "")?.[0];
}
