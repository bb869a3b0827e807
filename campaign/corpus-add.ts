/** Adds repros to the corpus of the working folder, one a line. */
import * as fs from "node:fs";
import * as path from "node:path";
import { corpusFileIn, demandNoBug } from "./corpus.ts";
import { readTextFile } from "./document.ts";
import { UsageError } from "../runtime/errors.ts";
import { hashJson, parseRepro, readRepro } from "./repro.ts";
import { writeWhole } from "./store.ts";

/** Where a repro belongs, and whether it was there already. */
export type AddedRepro = { readonly target: string; readonly isNew: boolean };

/**
 * Throws UsageError, and then nothing is written: all repros are read, and the corpora that they go to, before the
 * first is.
 */
export function addToCorpus(files: readonly string[]): AddedRepro[] {
  const repros = files.map((file) => ({ file, repro: readRepro(file) }));
  for (const { file, repro } of repros) {
    demandNoBug(repro, file);
    if (!/^[a-z0-9][a-z0-9-]*$/.test(repro.scenario))
      throw new UsageError(`${file}: scenario: ${JSON.stringify(repro.scenario)} is not a name of a scenario.`);
  }
  const corpora = new Map<string, Corpus>();
  const added = repros.map(({ repro }) => {
    const target = path.join("corpus", corpusFileIn("corpus", repro.scenario));
    const corpus = corpora.get(target) ?? readCorpus(target);
    corpora.set(target, corpus);
    const hash = hashJson(repro.input);
    const isNew = !corpus.hashes.has(hash);
    if (isNew) {
      corpus.hashes.add(hash);
      corpus.added.push(JSON.stringify(repro));
    }
    return { target, isNew };
  });
  for (const [target, corpus] of corpora) append(target, corpus);
  return added;
}

type Corpus = {
  /** Of the inputs that it holds. */
  readonly hashes: Set<string>;
  readonly text: string;
  readonly added: string[];
};

/** Throws UsageError for a corpus that no campaign could read: what is added there would never run. */
function readCorpus(file: string): Corpus {
  const text = fs.existsSync(file) ? readTextFile(file) : "";
  const hashes = new Set<string>();
  text.split("\n").forEach((line, i) => {
    if (line.replace(/^\uFEFF/, "").trim() === "") return;
    hashes.add(hashJson(parseRepro(line, `${file}: line ${i + 1}`).input));
  });
  return { hashes, text, added: [] };
}

function append(file: string, { text, added }: Corpus): void {
  if (added.length === 0) return;
  try {
    if (!fs.existsSync("corpus")) fs.mkdirSync("corpus");
    // Whole or not at all: a torn line would be refused by every campaign after it.
    writeWhole(file, `${text}${text === "" || text.endsWith("\n") ? "" : "\n"}${added.join("\n")}\n`);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new UsageError(`${file} cannot be written (${code}).`);
  }
}
