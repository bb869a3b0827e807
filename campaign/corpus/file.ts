/** Reads and writes the files of corpus/: one for each scenario, with one entry a line (docs/reference/store.md). */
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
    return { repro, corpusId: corpusIdOf(repro), line: i + 1, where };
  });
}

/** Writes all or nothing, because every campaign would refuse a torn line. A file without entries is removed. */
export function writeLines(file: string, lines: readonly string[]): void {
  writing(file, () => {
    const attributes = path.join(path.dirname(file), ".gitattributes");
    if (lines.every(isBlank)) fs.rmSync(file, { force: true });
    else writeWhole(file, `${lines.join("\n")}\n`);
    // Two branches that each add a line at the end would conflict.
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

function writing(file: string, write: () => void): void {
  try {
    write();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new UsageError(`${file} cannot be written (${code}).`);
  }
}

/** The name of a file decides whose entries it has, so that they follow a scenario that is renamed. */
export function scenarioOf(file: string): string {
  return path.parse(file).name;
}

/** The files that exist for a scenario. */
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

/** A folder called corpus may hold other data. */
export function hasRepros(file: string): boolean {
  try {
    return fs.readFileSync(file).includes('"reseeds"');
  } catch {
    return false;
  }
}

/** The extension may be in any letter case; of several such files the one in lower case counts. */
export function corpusFileAmong(files: readonly string[], scenario: string): string | undefined {
  if (files.includes(`${scenario}.jsonl`)) return `${scenario}.jsonl`;
  return files.find((file) => path.parse(file).name === scenario && extensionOf(file) === ".jsonl");
}

/** The names in a folder; none if it does not exist. Throws UsageError. */
export function corpusFolder(folder: string = CORPUS_FOLDER): string[] {
  try {
    return fs.readdirSync(folder).sort();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return [];
    throw new UsageError(`${folder} cannot be read (${code}).`);
  }
}

/** Campaigns choose the design rules of an entry's run, so its failure is still the same entry. */
export function corpusIdOf({ input }: Repro): string {
  return hashJson({ ...input, designRules: undefined, hasMonitors: undefined });
}
