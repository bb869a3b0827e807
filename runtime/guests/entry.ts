/** Which file a relative path means: one in the folder of the file that called `guest`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { callerIn } from "../user-code/caller.ts";
import { quoted, UsageError } from "../command/errors.ts";
import { runAs } from "../guards/guards.ts";

/** This file and the one that calls it. */
const OWN = /^(?:entry|guest)\.[jt]s$/;
const HERE = path.dirname(fileURLToPath(import.meta.url));

/** The absolute path. A compiled scenario finds the compiled program where the source says `.ts`. */
export function entryOf(entry: string): string {
  const file = path.isAbsolute(entry) ? entry : path.resolve(path.dirname(callerOf(entry)), entry);
  const compiled = file.replace(/\.([cm]?)ts$/, ".$1js");
  return runAs(null, () => !fs.existsSync(file) && fs.existsSync(compiled)) ? compiled : file;
}

/** The file outside of this room from which the present call came. */
function callerOf(entry: string): string {
  const isOwn = (file: string): boolean => path.dirname(file) === HERE && OWN.test(path.basename(file));
  const caller = callerIn(new Error("where").stack ?? "", isOwn);
  if (caller !== null) return caller;
  throw new UsageError(
    `guest(${quoted(entry)}): cannot determine the calling file. Pass the path as new URL(${quoted(entry)}, import.meta.url).`,
  );
}
