/** Resolves the path of a guest's entry file, relative to the file that called `guest`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { callerIn } from "../user-code/caller.ts";
import { quoted, UsageError } from "../command/errors.ts";
import { runAs } from "../guards/guards.ts";

/** Matches entry.ts and guest.ts, whose stack frames are skipped when looking for the caller. */
const OWN = /^(?:entry|guest)\.[jt]s$/;
const HERE = path.dirname(fileURLToPath(import.meta.url));

/**
 * Returns the absolute path of an entry file. If a `.ts` file is missing, returns the compiled `.js` file next to it.
 */
export function entryOf(entry: string): string {
  const file = path.isAbsolute(entry) ? entry : path.resolve(path.dirname(callerOf(entry)), entry);
  const compiled = file.replace(/\.([cm]?)ts$/, ".$1js");
  return runAs(null, () => !fs.existsSync(file) && fs.existsSync(compiled)) ? compiled : file;
}

/**
 * Returns the file that called `guest`, found from the current stack. Throws a UsageError if the stack does not show
 * it.
 */
function callerOf(entry: string): string {
  const isOwn = (file: string): boolean => path.dirname(file) === HERE && OWN.test(path.basename(file));
  const caller = callerIn(new Error("where").stack ?? "", isOwn);
  if (caller !== null) return caller;
  throw new UsageError(
    `guest(${quoted(entry)}): cannot determine the calling file. Pass the path as new URL(${quoted(entry)}, import.meta.url).`,
  );
}
