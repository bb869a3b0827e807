/** Reads the folder that a campaign keeps for a failed or unknown run. */
import * as fs from "node:fs";
import * as path from "node:path";
import { readHistoryJsonl } from "../../checkers/formats/history-jsonl.ts";
import { readLines } from "../../checkers/formats/lines.ts";
import { HistoryError, type HistoryEvent } from "../../checkers/history.ts";
import type { RunOutcome, RunResult } from "../../run/result.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { MIB, readTextChunks } from "../../runtime/files/text-file.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { readTextFile } from "./document.ts";
import { parseJson } from "../../runtime/files/json-document.ts";
import { demandStored } from "./formats.ts";
import { type Repro, readRepro } from "../failures/repro.ts";
import { FAILURE_FILES } from "./store-files.ts";
import { traceRecordSchema, verdictSchema } from "./stored-schemas.ts";

export type StoredVerdict = Pick<RunOutcome, "verdicts"> &
  Partial<Pick<RunOutcome, "faultWindows">> &
  Pick<RunResult, "properties">;

type FailureFile = keyof typeof FAILURE_FILES;

/** Maximum size of a stored trace or history, each of which is loaded into memory as a whole. */
const LINES_FILE_BYTES_MAX = 1024 * MIB;

/**
 * Reads the files of one stored failure. Its reading methods throw UsageError for a file that is missing, damaged, or
 * of a newer version.
 */
export class StoredFailure {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  path(file: FailureFile): string {
    return path.join(this.folder, FAILURE_FILES[file]);
  }

  has(file: FailureFile): boolean {
    return fs.existsSync(this.path(file));
  }

  repro(): Repro {
    return readRepro(this.path("repro"));
  }

  /** Returns the shrunk repro, or null if the failure was not shrunk. */
  shrunk(): Repro | null {
    return this.has("shrunk") ? readRepro(this.path("shrunk")) : null;
  }

  verdict(): StoredVerdict {
    const file = this.path("verdict");
    const value = parseJson(readTextFile(file), file);
    demandStored("verdict", verdictSchema, value, file);
    return value as StoredVerdict;
  }

  history(): HistoryEvent[] {
    return this.#stream("history", (chunks) => [...readHistoryJsonl(chunks)]);
  }

  /** Returns the stored trace. Traces of the first release have no causes, so each of their records gets cause 0. */
  trace(): TraceRecord[] {
    return this.#stream("trace", (chunks) => {
      const records: TraceRecord[] = [];
      for (const { text, number } of readLines(chunks)) {
        if (text.trim() === "") continue;
        const where = `${this.path("trace")}: line ${number}`;
        const value = parseJson(text, where);
        demandStored("trace", traceRecordSchema, value, where);
        const { event, timeUs, host = null, action, data, cause = 0 } = value as TraceRecord;
        records.push({ event, timeUs, host, action, ...(data === undefined ? {} : { data }), cause });
      }
      return records;
    });
  }

  #stream<T>(name: FailureFile, read: (chunks: Iterable<string>) => T): T {
    const file = this.path(name);
    try {
      return read(readTextChunks(file, { bytesMax: LINES_FILE_BYTES_MAX }));
    } catch (error) {
      throw error instanceof HistoryError ? new UsageError(`${file}: ${error.message}`) : error;
    }
  }
}
