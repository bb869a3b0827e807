/**
 * Reads the patch that reintroduces the bug of a corpus entry (docs/campaigns/corpus.md). A patch is applied only in
 * memory, so it never changes the user's files.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { stripVTControlCharacters } from "node:util";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { ancestorsOf } from "../../runtime/files/paths.ts";
import { readTextFile } from "../../runtime/files/text-file.ts";
import { portable } from "../../runtime/sources/sources.ts";
import { PATCH_READING } from "../corpus/patch-files.ts";
import { applyExactly, applyLoosely, type FilePatch, type Hunk, PatchError, parsePatch, reversed } from "./patch.ts";

/** A patch whose files were found in a project. */
export type EntryPatch = {
  /** The patch with its description, and with paths that are relative to the project. */
  readonly text: string;
  /** The patched text of each file, by its real path. Empty if `isApplied`. */
  readonly patched: ReadonlyMap<string, string>;
  /** True if the project's files already contain the patch's changes. */
  readonly isApplied: boolean;
};

type Target = { readonly file: string; readonly hunks: readonly Hunk[]; readonly patched: string | null };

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
  // Skip the diffs that delete a whole file. The file does no harm if it stays, because the patch also removes every
  // import of it.
  const changes = ofProgram.filter(({ to }) => to !== NO_FILE);
  if (changes.length === 0) throw new PatchError("it only deletes files");
  const patched = new Map<string, string>();
  const targets = changes.map((change) => {
    const target = targetOf(
      change,
      home,
      (each) => patched.get(fs.realpathSync(each)) ?? readTextFile(each, PATCH_READING),
    );
    if (target.patched !== null) patched.set(fs.realpathSync(target.file), target.patched);
    return target;
  });
  const applied = targets.find((target) => target.patched === null);
  if (applied !== undefined && patched.size > 0)
    throw new PatchError(`${path.relative(".", applied.file)} already has its changes, and its other files do not`);
  const description = text.slice(0, text.search(/^(diff |Index: |--- )/m));
  const sections = targets.flatMap(({ file, hunks }) => {
    const name = portable(path.relative(home, file));
    return [`--- a/${name}`, `+++ b/${name}`, ...hunks.flatMap(({ header, lines }) => [header, ...lines])];
  });
  return { text: `${description}${sections.join("\n")}\n`, patched, isApplied: applied !== undefined };
}

/**
 * Returns the file to which `change` applies, with its patched text. The text is null if the file is already patched.
 */
function targetOf(change: FilePatch, home: string, read: (file: string) => string): Target {
  const { hunks } = change;
  const files = filesNamedIn(change, home);
  const ways = [
    (name: string, text: string): string => applyExactly(name, text, hunks),
    (name: string, text: string): null => {
      applyExactly(name, text, hunks.map(reversed));
      return null;
    },
    (name: string, text: string): string => applyLoosely(name, text, hunks),
  ];
  let misfit: unknown;
  for (const apply of ways)
    for (const file of files)
      try {
        return { file, hunks, patched: apply(path.relative(".", file), read(file)) };
      } catch (error) {
        if (!(error instanceof PatchError || error instanceof UsageError)) throw error;
        if (file === files[0]) misfit = error;
      }
  throw misfit;
}

/**
 * Returns the existing files to which a file's diff may refer, the likeliest first. Git's paths have a prefix such as
 * `a/`, and are relative to the repository. The paths of `diff -u` are relative to where it ran, and either of the two
 * may name a backup copy.
 */
function filesNamedIn({ from, to }: FilePatch, home: string): string[] {
  if (from === NO_FILE) throw new PatchError(`it creates ${quoted(to)}. Put that code into a file that exists`);
  if (to.endsWith(".go"))
    throw new PatchError(`it changes ${quoted(to)}, and patches of Go programs are not supported`);
  const folders = foldersUpToRoot(home);
  const names = [to, from].flatMap((name) => [name.replace(/^[^/\\.][^/\\]*[/\\]/, ""), name]);
  const ordered = /^[ab]\//.test(to) ? names : [to, from, ...names];
  const places = ordered.flatMap((name) => [...folders, "."].map((folder) => path.resolve(folder, name)));
  const inside = [...new Set(places)].filter((place) => ancestorsOf(place).includes(folders.at(-1)!));
  const files = inside.filter((place) => fs.existsSync(place) && fs.statSync(place).isFile());
  if (files.length > 0) return files;
  throw new PatchError(`there is no file ${quoted(to.replace(/^[ab]\//, ""))} in the project`);
}

/**
 * Returns `home` and its parent folders up to the root of its git repository. Outside a repository, the list ends at
 * the outermost folder with a package.json.
 */
function foldersUpToRoot(home: string): string[] {
  const all = ancestorsOf(home);
  const repository = all.findIndex((folder) => fs.existsSync(path.join(folder, ".git")));
  const outermost = all.findLastIndex((folder) => fs.existsSync(path.join(folder, "package.json")));
  return all.slice(0, 1 + (repository >= 0 ? repository : Math.max(0, outermost)));
}
