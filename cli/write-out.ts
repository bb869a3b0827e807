/**
 * Writes the file that --out names, or that a command makes by default. Throws UsageError when it cannot be written.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { CAMPAIGN_FILES, FAILURE_FILES } from "../campaign/store/store-files.ts";
import { UsageError } from "../runtime/command/errors.ts";

/** What a campaign keeps and cannot make again (docs/reference/store.md). */
const RECORDS = new Set<string>([
  CAMPAIGN_FILES.config,
  CAMPAIGN_FILES.results,
  FAILURE_FILES.repro,
  FAILURE_FILES.history,
  FAILURE_FILES.verdict,
]);

/** What stood in the file before stays there until the new text is written whole: a full disk loses nothing. */
export function writeOut(file: string, text: string): void {
  const old = fs.statSync(file, { throwIfNoEntry: false });
  if (old?.isFile() === true && isRecord(file))
    throw new UsageError(`${file} is a record of a campaign, and would be lost. Choose another file with --out.`);
  try {
    // A pipe, a device or a link is written where it is.
    if (old?.isFile() !== true || fs.lstatSync(file).isSymbolicLink()) fs.writeFileSync(file, text);
    else replaceFile(file, text, old.mode);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const reason = code === "EISDIR" ? "it is a folder" : (code ?? String(error));
    throw new UsageError(`${file} cannot be written: ${reason}. Choose another file with --out.`);
  }
}

function isRecord(file: string): boolean {
  const isBeside = (name: string): boolean => fs.existsSync(path.join(path.dirname(file), name));
  return RECORDS.has(path.basename(file)) && (isBeside(CAMPAIGN_FILES.config) || isBeside(FAILURE_FILES.repro));
}

/** Replaces a file atomically. */
export function replaceFile(file: string, text: string | Uint8Array, mode: number): void {
  const part = `${file}.${process.pid}.part`;
  try {
    fs.writeFileSync(part, text, { mode, flush: true });
    fs.chmodSync(part, mode); // the umask applies to a new file
    fs.renameSync(part, file);
  } catch (error) {
    fs.rmSync(part, { force: true });
    throw error;
  }
}
