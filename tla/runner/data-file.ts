/** Reads the JSON files that a specification names in JsonDeserialize and ndJsonDeserialize. */
import * as fs from "node:fs";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";

export const DATA_BYTES_MAX: number = 256 * MIB;
export const DATA_NESTING_MAX = 1_000;

/**
 * Reads a data file, or returns undefined if it does not exist. Throws UsageError if it is not text, or is too large or
 * too deeply nested.
 */
export function readDataFile(file: string): string | undefined {
  if (!fs.existsSync(file)) return undefined;
  const text = readTextFile(file, { bytesMax: DATA_BYTES_MAX });
  demandNesting(file, text);
  return text;
}

function demandNesting(file: string, text: string): void {
  let depth = 0;
  let line = 1;
  let isInString = false;
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === "\n") line++;
    else if (char === '"') isInString = !isInString;
    else if (isInString) at += char === "\\" ? 1 : 0;
    else if (char === "]" || char === "}") depth--;
    else if ((char === "[" || char === "{") && ++depth > DATA_NESTING_MAX)
      throw new UsageError(`${shownPath(file)}: line ${line}: nested deeper than ${DATA_NESTING_MAX} levels.`);
  }
}
