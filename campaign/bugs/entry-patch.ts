/**
 * Reads the patch that reintroduces the bug of a corpus entry (docs/campaigns/corpus.md). A patch is applied only in
 * memory, so it never changes the user's files.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { stripVTControlCharacters } from "node:util";
import { foldersUpTo, isFile } from "../../runtime/files/find-file.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { ancestorsOf, isWithin } from "../../runtime/files/paths.ts";
import { readTextFile } from "../../runtime/files/text-file.ts";
import { portable } from "../../runtime/sources/sources.ts";
import { PATCH_READING } from "../corpus/patch-files.ts";
import {
  applyAtLineNumbers,
  applyExactly,
  applyLoosely,
  createdText,
  fitsSomewhere,
  type FilePatch,
  type Hunk,
  PatchError,
  parsePatch,
  reversed,
} from "./patch.ts";

/** A patch whose files were found in a project. */
export type EntryPatch = {
  /** The patch with its description, and with paths that are relative to the project. */
  readonly text: string;
  /** The patched text of each file by its real path, or null if the patch deletes the file. Empty if `isApplied`. */
  readonly patched: ReadonlyMap<string, string | null>;
  /** True if the project's files already contain the patch's changes. */
  readonly isApplied: boolean;
};

/**
 * A file's change with the absolute paths of the file before and after it. `from` is null for a new file, and `to` for
 * a deleted one. `text` is the patched text, or null if the project already has the change.
 */
type Target = {
  readonly from: string | null;
  readonly to: string | null;
  readonly hunks: readonly Hunk[];
  readonly text: string | null;
};

type Read = (file: string) => string;

const NO_FILE = "/dev/null";
/**
 * Matches the corpus's own files. A diff of all uncommitted changes may include them, but they are not part of a bug.
 */
const OF_CORPUS = /(^|\/)corpus\/([^/]+\.jsonl|\.gitattributes|bugs\/[^/]+\.patch)$/i;

/**
 * Reads the patch in `file`, and applies it in memory to the project in the folder `project`. Throws UsageError if the
 * file is not readable text, and PatchError if the patch does not apply.
 */
export function readEntryPatch(file: string, project: string): EntryPatch {
  const text = stripVTControlCharacters(readTextFile(file, PATCH_READING));
  const home = path.resolve(project);
  const ofProgram = parsePatch(text).filter(({ from, to }) => !OF_CORPUS.test(to === NO_FILE ? from : to));
  if (ofProgram.length === 0) throw new PatchError("it changes only the files of the corpus");
  const go = ofProgram.flatMap(namesOf).find((name) => name.endsWith(".go"));
  if (go !== undefined) throw new PatchError(`it changes ${quoted(go)}, and patches of Go programs are not supported`);
  const patched = new Map<string, string | null>();
  const read: Read = (each) => patched.get(realPathOf(each)) ?? readTextFile(each, PATCH_READING);
  // Git's paths are relative to the repository, and those of a stored patch to `home`. A file that exists shows which
  // applies to the files that do not.
  const upwards = foldersUpToRoot(home);
  const isShown = (folder: string): boolean =>
    ofProgram.some((change) => placesOf(change, [folder], home).some(isFile));
  const likely = /^diff --git /m.test(text) ? upwards.toReversed() : upwards;
  const bases = [...new Set([...likely.filter(isShown), ...likely])];
  const all = ofProgram.map((change) => {
    const target = targetOf(change, bases, home, read);
    if (target.text === null) return target;
    if (target.from !== null) patched.set(realPathOf(target.from), null);
    if (target.to !== null) patched.set(realPathOf(target.to), target.text);
    return target;
  });
  // A file that the patch deletes may have been deleted since, for another reason.
  const targets = all.filter(({ to, text }) => patched.size === 0 || to !== null || text !== null);
  const applied = targets.find((target) => target.text === null);
  if (applied !== undefined && patched.size > 0)
    throw new PatchError(`${path.relative(".", applied.to!)} already has its changes, and its other files do not`);
  const description = text.slice(0, text.search(/^(diff |Index: |--- |rename from )/m));
  const sections = targets.flatMap((target) => sectionOf(target, home));
  return { text: `${description}${sections.join("\n")}\n`, patched, isApplied: applied !== undefined };
}

/** Returns the lines of a file's change in a stored patch, whose paths are relative to `home`. */
function sectionOf(target: Target, home: string): string[] {
  const [from, to] = [target.from, target.to].map((file) => file && portable(path.relative(home, file)));
  const names = [`--- ${from ? `a/${from}` : NO_FILE}`, `+++ ${to ? `b/${to}` : NO_FILE}`];
  const header = from && to && from !== to ? [`rename from ${from}`, `rename to ${to}`, ...names] : names;
  return [...header, ...target.hunks.flatMap(({ header, lines }) => [header, ...lines])];
}

/**
 * Finds the files to which `change` applies, and patches the text. `bases` are the folders that its paths may start in.
 */
function targetOf(change: FilePatch, bases: readonly string[], home: string, read: Read): Target {
  const { hunks } = change;
  if (change.from !== NO_FILE && change.to !== NO_FILE && !change.isRename) {
    const files = placesOf(change, [...foldersUpToRoot(home), "."], home).filter(isFile);
    if (files.length === 0) throw noSuchFile(change.to);
    const { file, text } = edited(files, hunks, read);
    return { from: file, to: file, hunks, text };
  }
  const [from = null, to = null] = [change.from, change.to].map((name) =>
    name === NO_FILE ? null : placeOf(name, bases, home),
  );
  if (to === null) return { from, to, hunks, text: isFile(from!) ? "" : null };
  if (isFile(to)) {
    if (from === null ? read(to).trimEnd() === createdText(hunks).trimEnd() : !isFile(from))
      return { from, to, hunks, text: null };
    throw new PatchError(`it creates ${quoted(path.relative(".", to))}, which already exists`);
  }
  if (from === null) return { from, to, hunks, text: createdText(hunks) };
  if (!isFile(from)) throw noSuchFile(change.from);
  return { from, to, hunks, text: edited([from], hunks, read).text ?? read(from) };
}

/**
 * Applies hunks to the first of `files` that they fit. The returned text is null if that file is already patched.
 * Similar code may fit a hunk in one place and its reverse in another, so matching line numbers count first.
 */
function edited(files: readonly string[], hunks: readonly Hunk[], read: Read): { file: string; text: string | null } {
  const undoing = hunks.map(reversed);
  const ways: readonly ((name: string, text: string) => string | null | undefined)[] = [
    (_, text) => applyAtLineNumbers(text, hunks) ?? undefined,
    (_, text) => (applyAtLineNumbers(text, undoing) === null ? undefined : null),
    (name, text) => applyExactly(name, text, hunks),
    (_, text) => (fitsSomewhere(text, undoing) && !fitsSomewhere(text, hunks) ? null : undefined),
    (name, text) => applyLoosely(name, text, hunks),
  ];
  let misfit: unknown;
  for (const apply of ways)
    for (const file of files)
      try {
        const text = apply(path.relative(".", file), read(file));
        if (text !== undefined) return { file, text };
      } catch (error) {
        if (!(error instanceof PatchError || error instanceof UsageError)) throw error;
        if (file === files[0]) misfit = error;
      }
  throw misfit;
}

/**
 * Returns the paths in the repository to which a file's diff may refer, the likeliest first. Git's paths have a prefix
 * such as `a/`. The paths of `diff -u` are relative to where it ran, and either of the two may name a backup copy.
 */
function placesOf(change: Pick<FilePatch, "from" | "to">, folders: readonly string[], home: string): string[] {
  const given = namesOf(change);
  const names = given.flatMap((name) => [name.replace(/^[^/\\.][^/\\]*[/\\]/, ""), name]);
  const ordered = /^[ab]\//.test(given[0]!) ? names : [...given, ...names];
  const places = ordered.flatMap((name) => folders.map((folder) => path.resolve(folder, name)));
  const root = foldersUpToRoot(home).at(-1)!;
  return [...new Set(places)].filter((place) => isWithin(place, root));
}

/**
 * Returns the path of a file that may not exist: the first place that has the file, or else the most of its folders.
 */
function placeOf(name: string, bases: readonly string[], home: string): string {
  const bare = name.replace(/^[ab]\//, "./");
  const places = placesOf({ from: NO_FILE, to: bare }, bases, home);
  const missing = (place: string): number => ancestorsOf(place).findIndex((each) => fs.existsSync(each));
  const [place] = places.sort((x, y) => missing(x) - missing(y));
  if (place === undefined) throw noSuchFile(name);
  return place;
}

function namesOf({ from, to }: Pick<FilePatch, "from" | "to">): string[] {
  return [to, from].filter((name) => name !== NO_FILE);
}

/** Resolves the symbolic links in a path, whose last parts need not exist. */
function realPathOf(place: string): string {
  return fs.existsSync(place)
    ? fs.realpathSync(place)
    : path.join(realPathOf(path.dirname(place)), path.basename(place));
}

function noSuchFile(name: string): PatchError {
  return new PatchError(`there is no file ${quoted(name.replace(/^[ab]\//, ""))} in the project`);
}

/**
 * Returns `home` and its parent folders up to the root of its git repository. Outside a repository, the list ends at
 * the outermost folder with a package.json.
 */
function foldersUpToRoot(home: string): string[] {
  const all = ancestorsOf(home);
  const outermost = all.findLastIndex((folder) => fs.existsSync(path.join(folder, "package.json")));
  return foldersUpTo([".git"], home) ?? all.slice(0, 1 + Math.max(0, outermost));
}
