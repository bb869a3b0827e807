/** Writes a command's output file, given by `--out` or by default. Throws UsageError if it cannot be written. */
import * as fs from "node:fs";
import * as path from "node:path";
import { CAMPAIGN_FILES, FAILURE_FILES } from "../campaign/store/store-files.ts";
import { UsageError } from "../runtime/command/errors.ts";

/**
 * The names of a campaign's stored files that cannot be regenerated, and so are never overwritten
 * (docs/reference/store.md).
 */
const RECORDS = new Set<string>([
  CAMPAIGN_FILES.config,
  CAMPAIGN_FILES.results,
  FAILURE_FILES.repro,
  FAILURE_FILES.history,
  FAILURE_FILES.verdict,
]);

/**
 * Writes an output file. An existing regular file is replaced atomically, so that a full disk does not destroy its old
 * content.
 */
export function writeOut(file: string, text: string): void {
  const old = fs.statSync(file, { throwIfNoEntry: false });
  if (old?.isFile() === true && isRecord(file))
    throw new UsageError(`${file} is a record of a campaign, and would be lost. Choose another file with --out.`);
  try {
    // Write a new file, a pipe, a device or a symbolic link in place.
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
    fs.chmodSync(part, mode); // needed because the umask may have masked `mode` at creation
    fs.renameSync(part, file);
  } catch (error) {
    fs.rmSync(part, { force: true });
    throw error;
  }
}
