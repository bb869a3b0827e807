/**
 * Finds corpus files that are named after a scenario that no longer exists. Each entry records its scenario's source
 * file. If that file no longer exports the name, the scenario may have moved, so the project's other scenario files are
 * loaded too.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { shellPath } from "../../runtime/text/shell.ts";
import { LISTED } from "../../scenarios/index.ts";
import { type Cataloged, SCENARIO_FILE, scenariosIn } from "../catalog.ts";
import { corpusFiles, corpusFilesOf, entriesIn, hasRepros, scenarioOf } from "./file.ts";
import { allCorpusFolders, corpusFoldersOf, projectFolders, projectOf, recordedFilesOf } from "./folders.ts";

/**
 * Returns a message, with a remedy, for each corpus file that matches no scenario. `orphans` are the files whose
 * scenario is gone. `moved` are those whose scenario is now in another source file, which another CI job may run.
 * Throws UsageError for a damaged corpus.
 */
export async function orphansOf(selected: readonly Cataloged[]): Promise<{ orphans: string[]; moved: string[] }> {
  const near = selected.flatMap(({ ref }) => corpusFoldersOf(ref.file));
  const others = selected.some(({ ref }) => ref.file !== null) ? allCorpusFolders() : [];
  const folders = [...new Set([...near, ...others.filter((folder) => projectOf(folder) === projectOf("."))])];
  const taken = new Set([...selected.map(({ ref }) => ref), ...LISTED].map(({ name }) => name));
  const orphans: string[] = [];
  const moved: string[] = [];
  for (const file of corpusFiles(folders).filter((each) => !taken.has(scenarioOf(each)) && hasRepros(each))) {
    const name = scenarioOf(file);
    const recorded = recordedFilesOf(file);
    // Skip a corpus of another scenario file. The campaigns that run that file will report the problem.
    if (recorded.length > 0 && !near.includes(path.dirname(file))) continue;
    const there = await namesIn(recorded);
    // Null means that a scenario file cannot be loaded. Skip it here, because its own campaign will fail.
    if (there.includes(name) || there.includes(null)) continue;
    const places = entriesIn(file).flatMap(({ repro }) => repro.file ?? []);
    const elsewhere: (string | null)[] = [];
    for (const candidate of candidatesFor(name, file, places)) {
      elsewhere.push(...(await namesIn([candidate])));
      if (!elsewhere.includes(name)) continue;
      const remedy = 'Add that file to the campaign, or if another job runs it, update "file" in the entries';
      moved.push(`${file} did not run: ${name} has moved to ${path.relative(".", candidate)}. ${remedy}`);
      break;
    }
    if (elsewhere.includes(name)) continue;
    const own = selected.flatMap(({ ref }) => (ref.file === null ? [] : ref.name));
    const newNames = [there, [...own, ...elsewhere]]
      .map((names) => [...new Set(names)].filter((each) => each !== null && corpusFilesOf(each, folders).length === 0))
      .find((names) => names.length === 1);
    const [from, to] = [file, path.join(path.dirname(file), `${newNames?.[0] ?? "NEW-NAME"}.jsonl`)].map(shellPath);
    const posix = newNames === undefined ? `cat ${from} >> ${to} && rm ${from}` : `mv ${from} ${to}`;
    const command = process.platform === "win32" ? `move its lines to ${to}` : posix;
    orphans.push(`no scenario is called ${name}, so ${file} never runs. Delete it, or after a rename: ${command}`);
  }
  return { orphans, moved };
}

/** Returns the names of the scenarios that these files export, with a null for each file that cannot be loaded. */
async function namesIn(files: readonly string[]): Promise<(string | null)[]> {
  const names: (string | null)[] = [];
  for (const file of files)
    names.push(...((await scenariosIn(file).catch(() => null))?.map(({ name }) => name) ?? [null]));
  return names;
}

/**
 * Returns the files that may now define the scenario `name`, nearest first. Loading a file executes it, so only files
 * that look like scenario files are returned.
 */
function candidatesFor(name: string, corpus: string, recorded: readonly string[]): string[] {
  const isCandidate = (file: string): boolean => {
    if (/\.scenarios?\.\w+$/.test(file)) return true;
    const text = fs.readFileSync(file, "utf8");
    const isNamed = [...text.matchAll(/\bname: *["'`]([\w-]+)/g)].some(([, found]) => found === name);
    const isMoved = recorded.some((each) => path.basename(each) === path.basename(file));
    return (isNamed || isMoved) && /\bexports?\b/.test(text) && /["']seedbed["'/]|\bchecks:/.test(text);
  };
  // Search outwards from the scenario's old folder, since a distant folder may have an unrelated scenario of that name.
  const home = path.dirname(recordedFilesOf(corpus)[0] ?? path.dirname(corpus));
  const stepsUp = (folder: string): number => path.relative(home, folder).split(path.sep).lastIndexOf("..") + 1;
  const folders = projectFolders(path.dirname(path.dirname(corpus)));
  return folders
    .sort((x, y) => stepsUp(x.folder) - stepsUp(y.folder))
    .flatMap(({ folder, files }) =>
      files.flatMap((each) => (SCENARIO_FILE.test(each) ? path.join(folder, each) : [])).filter(isCandidate),
    );
}
