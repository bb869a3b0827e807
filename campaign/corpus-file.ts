/** Reads and writes the files of corpus/: one for each scenario, with one entry a line (docs/reference/store.md). */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../runtime/errors.ts";
import { extensionOf } from "../runtime/text-file.ts";
import { readTextFile } from "./document.ts";
import { hashJson, parseRepro, type Repro } from "./repro.ts";
import { writeWhole } from "./store.ts";

export const CORPUS_FOLDER = "corpus";

export type CorpusEntry = {
  readonly repro: Repro;
  /** The hash of its input. */
  readonly corpusId: string;
  /** Its line, from 1. */
  readonly line: number;
  /** The file and the line, for messages. */
  readonly where: string;
};

/** How users name an entry. The folder of a failed entry ends with the same digits. */
export function shortId(corpusId: string): string {
  return corpusId.slice(0, 8);
}

/** The lines of a file as they are; none if it does not exist. Throws UsageError. */
export function linesIn(file: string): string[] {
  const text = fs.existsSync(file) ? readTextFile(file) : "";
  // What `cp repro.json corpus/x.jsonl` gives.
  if (/^\{[^\S\n]*\n/.test(text.trim()))
    throw new UsageError(
      `${file}: this is one repro over many lines; a corpus has one repro a line. Put it there with: keep REPRO.json`,
    );
  return text === "" ? [] : text.replace(/\n$/, "").split("\n");
}

export function isBlank(line: string): boolean {
  return line.trim() === ""; // a byte order mark counts as white space
}

/** Throws UsageError for a line that is not a repro. */
export function entriesIn(file: string, lines: readonly string[] = linesIn(file)): CorpusEntry[] {
  return lines.flatMap((text, i) => {
    if (isBlank(text)) return [];
    const where = `${file}: line ${i + 1}`;
    const repro = parseRepro(text, where);
    return { repro, corpusId: hashJson(repro.input), line: i + 1, where };
  });
}

/** Writes all or nothing, because every campaign would refuse a torn line. A file without entries is removed. */
export function writeLines(file: string, lines: readonly string[]): void {
  try {
    if (!fs.existsSync(path.dirname(file))) fs.mkdirSync(path.dirname(file));
    if (lines.every(isBlank)) fs.rmSync(file, { force: true });
    else writeWhole(file, `${lines.join("\n")}\n`);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new UsageError(`${file} cannot be written (${code}).`);
  }
}

/** The path of the scenario's corpus: the existing file, or else the path for a new one. */
export function corpusFileOf(scenario: string, files: readonly string[] = corpusFolder()): string {
  return path.join(CORPUS_FOLDER, corpusFileAmong(files, scenario) ?? `${scenario}.jsonl`);
}

/** The extension may be in any letter case; of several such files the one in lower case counts. */
export function corpusFileAmong(files: readonly string[], scenario: string): string | undefined {
  if (files.includes(`${scenario}.jsonl`)) return `${scenario}.jsonl`;
  return files.find((file) => path.parse(file).name === scenario && extensionOf(file) === ".jsonl");
}

/** The names in corpus/ of the working folder. Throws UsageError. */
export function corpusFolder(): string[] {
  try {
    return fs.readdirSync(CORPUS_FOLDER).sort();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return [];
    throw new UsageError(`${CORPUS_FOLDER} cannot be read (${code}).`);
  }
}
