/** Manages the patch files in corpus/bugs/. Each reintroduces the bug of one or more corpus entries. */
import * as fs from "node:fs";
import * as path from "node:path";
import { MIB, readTextFile, type TextFileOptions } from "../../runtime/files/text-file.ts";
import { hashJson } from "../failures/repro.ts";
import { writeWhole } from "../store/store.ts";
import { corpusFiles, entriesIn, hasRepros, shortId, writing } from "./file.ts";

const PATCHES_FOLDER = "bugs";
const NAME_LENGTH_MAX = 80;

/** The options for reading a patch, and for reading the source files that it changes. */
export const PATCH_READING: TextFileOptions = { bytesMax: 64 * MIB, escapesInvalidBytes: true };

/** Returns the path of the patch `name` of an entry in the file `corpus`. */
export function patchFile(corpus: string, name: string): string {
  return path.join(path.dirname(corpus), PATCHES_FOLDER, name);
}

/** Returns the text of the patch `name` of an entry in the file `corpus`, or undefined if there is no such patch. */
export function storedPatch(corpus: string, name: string | undefined): string | undefined {
  const file = name === undefined ? undefined : patchFile(corpus, name);
  return file !== undefined && fs.existsSync(file) ? readTextFile(file, PATCH_READING) : undefined;
}

/** Returns the folder to which the paths in the patches of the file `corpus` are relative. */
export function patchedFolder(corpus: string): string {
  return path.dirname(path.dirname(corpus));
}

/**
 * Stores a patch for entries of the file `corpus`, and returns its name. The name is that of the user's file `given`. A
 * hash is appended if a different patch already has that name.
 */
export function storePatch(corpus: string, given: string, text: string): string {
  const stem = path
    .parse(given)
    .name.replace(/[^\w-]+/g, "-")
    .slice(0, NAME_LENGTH_MAX);
  const plain = patchFile(corpus, `${stem}.patch`);
  const isFree =
    !fs.existsSync(plain) ||
    path.resolve(plain) === path.resolve(given) ||
    storedPatch(corpus, `${stem}.patch`) === text;
  const file = isFree ? plain : patchFile(corpus, `${stem}-${shortId(hashJson(text))}.patch`);
  writing(file, () => {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    writeWhole(file, text);
  });
  return path.basename(file);
}

/** Deletes the patch `name`, unless an entry of any corpus file in the same folder as `corpus` still refers to it. */
export function releasePatch(corpus: string, name: string | undefined): void {
  if (name === undefined) return;
  const files = corpusFiles([path.dirname(corpus)]).filter(hasRepros);
  if (files.some((each) => entriesIn(each).some(({ repro }) => repro.kept?.bug === name))) return;
  const file = patchFile(corpus, name);
  if (!fs.existsSync(file)) return;
  fs.rmSync(file);
  if (fs.readdirSync(path.dirname(file)).length === 0) fs.rmdirSync(path.dirname(file));
}
