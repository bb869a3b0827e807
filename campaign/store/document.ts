/** Reads the file of a repro, a plan or another document of a campaign. */
import * as fs from "node:fs";
import * as path from "node:path";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { MIB, readTextFile as readText } from "../../runtime/files/text-file.ts";
import { FAILURE_FILES } from "./store-files.ts";

/**
 * Maximum size of a document file. A repro with the largest workload, a million operations, takes about half of this.
 */
const DOCUMENT_BYTES_MAX = 256 * MIB;

/** Reads the text of a document, or of a file with one document per line. Throws UsageError. */
export function readTextFile(file: string, bytesMax: number = DOCUMENT_BYTES_MAX): string {
  // Give a hint if the path is a failure's folder, which is where shell completion stops.
  const inside = path.join(file, FAILURE_FILES.repro);
  if (fs.existsSync(inside))
    throw new UsageError(`${shownPath(file)} is a folder; the repro in it is ${shownPath(inside)}.`);
  return readText(file, { bytesMax });
}
