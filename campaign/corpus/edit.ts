/** Adds, lists, changes and removes the entries of a project's corpus. */
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { demandNoBug } from "./corpus.ts";
import {
  CORPUS_FOLDER,
  type CorpusEntry,
  corpusFiles,
  editing,
  entriesIn,
  hasRepros,
  linesIn,
  scenarioOf,
  shortId,
  writeLines,
  corpusIdOf,
} from "./file.ts";
import { corpusFilesFor, reachableCorpusFolders } from "./folders.ts";
import { releasePatch } from "./patch-files.ts";
import { FORMAT_VERSIONS } from "../store/formats.ts";
import { hashJson, inputsOf, type Kept, type Repro, readRepro } from "../failures/repro.ts";
import { FAILURE_FILES, FAILURES_FOLDER } from "../store/store-files.ts";
import { StoredCampaign } from "../store/stored-campaign.ts";
import { StoredFailure } from "../store/stored-failure.ts";

/** The result of adding one failure to the corpus with `keep`. */
export type KeptFailure = {
  readonly target: string;
  readonly outcome: "added" | "updated" | "unchanged";
  readonly corpusId: string;
  readonly repro: Repro;
};

/**
 * Builds the corpus entry for a failure, given the path of its folder or of any file in it. If the failure was shrunk,
 * the entry has both the original and the shrunk run. Throws UsageError.
 */
export function entryOf(given: string): { readonly file: string; readonly repro: Repro } {
  const isFolder = fs.statSync(given, { throwIfNoEntry: false })?.isDirectory() === true;
  if (isFolder && StoredCampaign.isIn(given))
    throw new UsageError(
      `${given} is a whole campaign. Name one of the folders in ${path.join(given, FAILURES_FOLDER)}.`,
    );
  const failure = new StoredFailure(isFolder ? given : path.dirname(given));
  const { repro: _repro, shrunk: _shrunk, ...evidence } = FAILURE_FILES;
  const isEvidence = Object.values<string>(evidence).includes(path.basename(given)) && fs.existsSync(given);
  const file = (isFolder || isEvidence) && failure.has("repro") ? failure.path("repro") : given;
  const repro = readRepro(file);
  demandNoBug(repro, file);
  if (!/^[a-z0-9][a-z0-9-]*$/.test(repro.scenario))
    throw new UsageError(`${file}: scenario: ${JSON.stringify(repro.scenario)} is not a name of a scenario.`);
  const name = repro.shrunk === undefined ? "shrunk" : "repro";
  const other = failure.has(name) ? readRepro(failure.path(name)) : null;
  const seedOf = ({ input, shrunk }: Repro): string => shrunk?.originalSeed ?? input.seed;
  const isPair =
    other?.scenario === repro.scenario &&
    seedOf(other) === seedOf(repro) &&
    hashJson(other.input) !== hashJson(repro.input);
  return { file, repro: isPair ? withKept(repro, { other: other.input, otherReached: other.reached }) : repro };
}

/**
 * Returns the repro with `change` applied to `kept`, the fields that only corpus entries have. A value of undefined
 * removes a field.
 */
export function withKept({ kept, ...repro }: Repro, change: { [name in keyof Kept]?: Kept[name] | undefined }): Repro {
  const { known, kindsWithoutFaults, shares, bug, verifiedWith, other, otherReached } = { ...kept, ...change };
  const ofKnown = known === undefined ? { verifiedWith } : { known, kindsWithoutFaults, shares };
  const fields = Object.entries({ ...ofKnown, bug, other, otherReached }).filter(([, value]) => value !== undefined);
  if (fields.length === 0) return repro;
  return { ...repro, kept: { format: FORMAT_VERSIONS.kept, ...Object.fromEntries(fields) } };
}

/**
 * Adds the repros to the corpus. If a failure already has an entry, that entry is updated in place, and is a known
 * failure only if the new repro is marked as known. On a UsageError, nothing is written.
 */
export function addToCorpus(repros: readonly Repro[]): KeptFailure[] {
  const targets = repros.map(corpusFileFor);
  return editing(targets, () => addTo(targets, repros));
}

/**
 * Returns the corpus file for a repro: the file that already has this failure, else the first file of its scenario,
 * else a new file under the working folder.
 */
export function corpusFileFor(repro: Repro): string {
  const file = repro.file !== null && fs.existsSync(repro.file) ? repro.file : null;
  const files = corpusFilesFor(repro.scenario, file);
  const having = files.find((each) => entryWith(each, repro) !== undefined);
  return having ?? files[0] ?? path.join(CORPUS_FOLDER, `${repro.scenario}.jsonl`);
}

/** Returns the entry of the corpus file that already has a run of this failure, if there is one. */
export function entryWith(
  file: string,
  repro: Repro,
  lines: readonly string[] = linesIn(file),
): CorpusEntry | undefined {
  return entriesIn(file, lines).find((entry) => isSame(entry.repro, repro));
}

function addTo(targets: readonly string[], repros: readonly Repro[]): KeptFailure[] {
  const changed = new Map<string, string[]>();
  const results = repros.map((given, i): KeptFailure => {
    const target = targets[i]!;
    const lines = changed.get(target) ?? linesIn(target);
    const before = entryWith(target, given, lines);
    const repro = before === undefined ? given : updated(before, given);
    const corpusId = corpusIdOf(repro);
    if (before !== undefined && hashJson(before.repro) === hashJson(repro))
      return { target, outcome: "unchanged", corpusId, repro };
    lines[before === undefined ? lines.length : before.line - 1] = JSON.stringify(repro);
    changed.set(target, lines);
    return { target, outcome: before === undefined ? "added" : "updated", corpusId, repro };
  });
  for (const [target, lines] of changed) writeLines(target, lines);
  return results;
}

function isSame(one: Repro, other: Repro): boolean {
  return inputsOf(one).some((input) => inputsOf(other).some((each) => isSameRun(input, each)));
}

/**
 * Returns true if two inputs describe the same run. A setting that only one input has is ignored, because a replay adds
 * the settings that did not exist when the run was recorded.
 */
function isSameRun(one: Repro["input"], other: Repro["input"]): boolean {
  const hash = (input: typeof one, { settings }: typeof one): string =>
    hashJson({
      ...input,
      designRules: undefined,
      hasMonitors: undefined,
      settings: { ...settings, ...input.settings },
    });
  return one.seed === other.seed && hash(one, other) === hash(other, one);
}

function updated({ repro }: CorpusEntry, given: Repro): Repro {
  const other = inputsOf(given).find((input) => !isSameRun(input, repro.input));
  const otherReached = other === given.input ? given.reached : given.kept?.otherReached;
  const known = given.kept?.known;
  const kinds = known === undefined || given.kinds === undefined ? {} : { kinds: given.kinds };
  const { other: _other, otherReached: _otherReached, bug: _bug, verifiedWith: _with, ...ofKnown } = given.kept ?? {};
  return withKept({ ...repro, ...kinds }, { ...ofKnown, ...(other && { other, otherReached }), known });
}

export type ListedEntry = CorpusEntry & { readonly file: string };

/** Returns the corpus entries of all scenarios. Throws UsageError for a line that is not a repro. */
export function listCorpus(): ListedEntry[] {
  const isListed = (file: string): boolean => path.dirname(file) === CORPUS_FOLDER || hasRepros(file);
  return corpusFiles(reachableCorpusFolders(".")).filter(isListed).flatMap(listFile);
}

function listFile(file: string): ListedEntry[] {
  return entriesIn(file).map((entry) => ({ ...entry, repro: { ...entry.repro, scenario: scenarioOf(file) }, file }));
}

/** Returns "FILE#ID", which identifies a corpus entry even if another corpus file has an entry with the same id. */
export function fullId({ file, corpusId }: Pick<ListedEntry, "file" | "corpusId">): string {
  return `${file}#${corpusId}`;
}

export function isNamed({ corpusId, file }: ListedEntry, id: string): boolean {
  return [corpusId, shortId(corpusId)].some((own) => id === own || path.resolve(id) === path.resolve(`${file}#${own}`));
}

/** Returns the corpus entries with these ids. Throws UsageError for an id that is unknown or ambiguous. */
export function entriesNamed(ids: readonly string[]): ListedEntry[] {
  const all = listCorpus();
  const missing = ids.find((id) => !all.some((entry) => isNamed(entry, id)));
  if (missing !== undefined)
    throw new UsageError(`${CORPUS_FOLDER} has no entry with the id ${quoted(missing)}. "corpus list" prints the ids.`);
  // Reject an ambiguous id. An id is the hash of a run's input, which the entries of two scenarios can share.
  for (const id of ids) {
    const names = new Set(all.flatMap((entry) => (isNamed(entry, id) ? shellPath(`${entry.file}#${id}`) : [])));
    if (names.size > 1)
      throw new UsageError(`${names.size} files have the id ${id}. Replace it with ${[...names].join(" or ")}`);
  }
  return all.filter((entry) => ids.some((id) => isNamed(entry, id)));
}

/**
 * Replaces each corpus entry with one of these ids by the result of `change`, or removes it if that is null. Deletes
 * patches that no entry refers to any longer. Returns the entries as they were before. On a UsageError, nothing is
 * written.
 */
export function changeEntries(ids: readonly string[], change: (entry: ListedEntry) => Repro | null): ListedEntry[] {
  const files = [...new Set(entriesNamed(ids).map(({ file }) => file))];
  const changeFile = (file: string): ListedEntry[] => {
    // Read the file again, because its lines may have moved before the lock was taken.
    const named = listFile(file).filter((entry) => ids.some((id) => isNamed(entry, id)));
    const lines = linesIn(file).flatMap((text, i) => {
      const entry = named.find(({ line }) => line === i + 1);
      const repro = entry && change(entry);
      return repro === undefined ? text : repro === null ? [] : JSON.stringify(repro);
    });
    writeLines(file, lines);
    return named;
  };
  return editing(files, () => {
    const changed = files.flatMap(changeFile);
    for (const { file, repro } of changed) releasePatch(file, repro.kept?.bug);
    return changed;
  });
}
