/**
 * Reads and writes the files in corpus/. Each scenario has a file, with one entry per line (docs/reference/store.md).
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { extensionOf } from "../../runtime/files/text-file.ts";
import { readTextFile } from "../store/document.ts";
import { waitForLock } from "../store/lock.ts";
import { hashJson, parseRepro, type Repro } from "../failures/repro.ts";
import { writeWhole } from "../store/store.ts";

export const CORPUS_FOLDER = "corpus";

export type CorpusEntry = {
  readonly repro: Repro;
  /** The id of the corpus entry: a hash of its repro's input. */
  readonly corpusId: string;
  /** The line number in the corpus file, starting at 1. */
  readonly line: number;
  /** The entry's file and line number, formatted for messages. */
  readonly where: string;
};

/** Returns the short id by which users name a corpus entry. The folder of a failed entry ends with the same digits. */
export function shortId(corpusId: string): string {
  return corpusId.slice(0, 8);
}

/** Returns the unparsed lines of a corpus file, or none if the file does not exist. Throws UsageError. */
export function linesIn(file: string): string[] {
  const text = fs.existsSync(file) ? readTextFile(file) : "";
  // Detect indented JSON, which results from `cp repro.json corpus/x.jsonl`.
  if (/^\{[^\S\n]*\n/.test(text.trim()))
    throw new UsageError(
      `${file}: this is one repro over many lines; a corpus has one repro a line. Put it there with: keep REPRO.json`,
    );
  return text === "" ? [] : text.replace(/\n$/, "").split("\n");
}

export function isBlank(line: string): boolean {
  return line.trim() === ""; // a byte order mark counts as white space
}

/** Parses the entries of a corpus file. Throws UsageError for a line that is not a repro. */
export function entriesIn(file: string, lines: readonly string[] = linesIn(file)): CorpusEntry[] {
  return lines.flatMap((text, i) => {
    if (isBlank(text)) return [];
    const where = `${file}: line ${i + 1}`;
    const repro = parseRepro(text, where);
    return { repro, corpusId: corpusIdOf(repro), line: i + 1, where };
  });
}

/** Writes a corpus file atomically, because every campaign would reject a torn line. Removes a file without entries. */
export function writeLines(file: string, lines: readonly string[]): void {
  writing(file, () => {
    const attributes = path.join(path.dirname(file), ".gitattributes");
    if (lines.every(isBlank)) fs.rmSync(file, { force: true });
    else writeWhole(file, `${lines.join("\n")}\n`);
    // Make git use a union merge. Otherwise two branches that each append an entry would conflict.
    if (!fs.existsSync(attributes)) fs.writeFileSync(attributes, "*.jsonl merge=union\n");
  });
}

/** Runs `edit` while no other process edits these files. Throws UsageError. */
export function editing<T>(files: readonly string[], edit: () => T): T {
  const releases: (() => void)[] = [];
  try {
    for (const folder of [...new Set(files.map((file) => path.resolve(path.dirname(file))))].sort())
      writing(path.relative(".", folder), () => {
        fs.mkdirSync(folder, { recursive: true });
        releases.push(waitForLock(folder));
      });
    return edit();
  } finally {
    for (const release of releases) release();
  }
}

/** Calls `write`, and turns an error of the file system into a UsageError that names `file`. */
export function writing(file: string, write: () => void): void {
  try {
    write();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new UsageError(`${file} cannot be written (${code}).`);
  }
}

/**
 * Returns the name of the scenario that a corpus file belongs to. The file's name decides, not the names in its repros,
 * so renaming the file moves its entries to a renamed scenario.
 */
export function scenarioOf(file: string): string {
  return path.parse(file).name;
}

/** Returns the paths of the scenario's existing corpus files in these folders. */
export function corpusFilesOf(scenario: string, folders: readonly string[]): string[] {
  return folders.flatMap((folder) => {
    const name = corpusFileAmong(corpusFolder(folder), scenario);
    return name === undefined ? [] : path.join(folder, name);
  });
}

export function corpusFiles(folders: readonly string[]): string[] {
  const files = folders.flatMap((folder) => corpusFolder(folder).map((name) => path.join(folder, name)));
  return files.filter((file) => extensionOf(file) === ".jsonl");
}

/** Returns true if the file seems to contain repros. A folder called corpus may also hold unrelated data. */
export function hasRepros(file: string): boolean {
  try {
    return fs.readFileSync(file).includes('"reseeds"');
  } catch {
    return false;
  }
}

/**
 * Returns the name among `files` that is the scenario's corpus file. The extension `.jsonl` may be in any letter case,
 * and lower case is preferred.
 */
export function corpusFileAmong(files: readonly string[], scenario: string): string | undefined {
  if (files.includes(`${scenario}.jsonl`)) return `${scenario}.jsonl`;
  return files.find((file) => path.parse(file).name === scenario && extensionOf(file) === ".jsonl");
}

/** Returns the sorted file names in a corpus folder, or none if it does not exist. Throws UsageError. */
export function corpusFolder(folder: string = CORPUS_FOLDER): string[] {
  try {
    return fs.readdirSync(folder).sort();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return [];
    throw new UsageError(`${folder} cannot be read (${code}).`);
  }
}

/**
 * Returns the id of a corpus entry, a hash of its input. `designRules` and `hasMonitors` are excluded, because each
 * campaign chooses them, and a repro written by that campaign must still match the entry.
 */
export function corpusIdOf({ input }: Repro): string {
  return hashJson({ ...input, designRules: undefined, hasMonitors: undefined });
}
