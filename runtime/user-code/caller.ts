/** Which file a call came from. */
import { fileURLToPath } from "node:url";

/** "at name (PLACE)" or "at PLACE". The path itself may hold parentheses, as in "Program Files (x86)". */
const FRAME = /^\s*at (?:async )?(?:(?!eval ).*? \()??((?:file:\/\/|\/|[A-Za-z]:[\\/]).*):(\d+):(\d+)\)?$/;

export type Frame = { readonly file: string; readonly line: string; readonly column: string };

/** The place that a line of a stack names; null for a line that is no frame, or a frame without a file. */
export function frameAt(text: string): Frame | null {
  const [, place, line, column] = FRAME.exec(text) ?? [];
  if (place === undefined) return null;
  const bare = place.replace(/\?.*$/, "");
  return { file: bare.startsWith("file:") ? fileURLToPath(bare) : bare, line: line!, column: column! };
}

/** The first file of a stack that is not one of `own`; null where the stack names none. */
export function callerIn(stack: string, isOwn: (file: string) => boolean): string | null {
  for (const line of stack.split("\n").slice(1)) {
    const file = frameAt(line)?.file ?? null;
    if (file !== null && !isOwn(file)) return file;
  }
  return null;
}

/**
 * The file that was being loaded when a call was made, also through functions of other files: the last one before the
 * frames of the module loader. Null where the stack names none.
 */
export function loadedIn(stack: string, isOwn: (file: string) => boolean): string | null {
  let loaded: string | null = null;
  for (const line of stack.split("\n").slice(1)) {
    const file = frameAt(line)?.file ?? null;
    if (file !== null && isOwn(file)) continue;
    // Node's loader, a file that waits for its imports, or another package, which is the loader of a test runner.
    const isOtherPackage = ![undefined, packageOf(loaded)].includes(packageOf(file));
    if (loaded !== null && (isOtherPackage || /^\s+at async |\(?node:/.test(line))) break;
    loaded = file ?? loaded;
  }
  return loaded;
}

/** The folder of the installed package that has this file. */
export function packageOf(file: string | null): string | undefined {
  return /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(file ?? "")?.[0];
}
