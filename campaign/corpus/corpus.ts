/**
 * Creates the runs that corpus/ adds to a campaign: replays of fixed failures and of known failures
 * (docs/campaigns/corpus.md).
 */
import * as path from "node:path";
import { nearest } from "../../sim/suggest.ts";
import { demandInput, reproPlaces } from "../../run/definition/demand-input.ts";
import { demandSpecification } from "../../run/specification/specification-files.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { LISTED } from "../../scenarios/index.ts";
import type { Cataloged } from "../catalog.ts";
import {
  CORPUS_FOLDER,
  type CorpusEntry,
  corpusFileAmong,
  corpusFolder,
  corpusIdOf,
  entriesIn,
  isBlank,
  linesIn,
} from "./file.ts";
import { corpusFilesFor, isSeedbed } from "./folders.ts";
import { type Repro, soleOf } from "../failures/repro.ts";
import type { PlannedRun, ReplayRun } from "../runs/run-plan.ts";

type Notice = (message: string) => void;

/**
 * Default number of variations for each entry of Seedbed's own corpus. It is small because every clone has these
 * entries, and the usual number would take several times as long as the seeds.
 */
const NEIGHBOURS_OF_OWN = 3;

/**
 * Returns one run for each corpus entry of the selected scenarios. `notice` is called for files and lines that are left
 * out. Throws UsageError for a line that is not a repro, or is a repro of another scenario.
 */
export function corpusRuns(selected: readonly Cataloged[], notice: Notice = () => {}): ReplayRun[] {
  noticeMisnamedFiles(corpusFolder(), selected, notice);
  return selected.flatMap((entry) => {
    const entries = filesOf(entry).flatMap((file) => {
      const found = entriesIn(file);
      if (found.length === 0) notice(`${file} contains no repro.`);
      return found;
    });
    return runsOf(entry, entries, selected, notice);
  });
}

/**
 * For a campaign that skips the corpus, returns the runs of the known failures and the number of skipped entries. Known
 * failures still run, because their kinds are tolerated only while they reproduce. A corpus without known failures is
 * not parsed, since that would slow every start.
 */
export function knownRuns(selected: readonly Cataloged[]): { readonly runs: ReplayRun[]; readonly skipped: number } {
  let count = 0;
  const runs = selected.flatMap((entry) => {
    const files = filesOf(entry);
    const lines = files.flatMap(linesIn).filter((line) => !isBlank(line));
    count += lines.length;
    const entries = lines.some((line) => line.includes('"known"')) ? files.flatMap((file) => entriesIn(file)) : [];
    return runsOf(entry, entries, selected, () => {}).filter(({ kept }) => kept.kept?.known !== undefined);
  });
  return { runs, skipped: count - runs.length };
}

/** Returns runs for the failures of the previous `--watch` round, except those already among the corpus runs `kept`. */
export function lastFailureRuns(
  selected: readonly Cataloged[],
  repros: readonly Repro[],
  kept: readonly PlannedRun[],
): ReplayRun[] {
  return selected.flatMap((entry) => {
    const keptIds = kept.flatMap((run) => (run.entry === entry ? run.corpusId : []));
    const own = repros.filter(
      (repro) => repro.scenario === entry.scenario.name && !keptIds.includes(corpusIdOf(repro)),
    );
    const entries = own.map((repro) => ({ repro, corpusId: corpusIdOf(repro), line: 0, where: "its repro" }));
    return runsOf(entry, entries, selected, () => {}).map(({ neighboursDefault: _, ...run }) => ({
      ...run,
      origin: "last-failure",
    }));
  });
}

function filesOf({ ref, scenario }: Cataloged): string[] {
  return corpusFilesFor(scenario.name, ref.file);
}

function runsOf(
  entry: Cataloged,
  entries: readonly CorpusEntry[],
  all: readonly Cataloged[],
  notice: Notice,
): ReplayRun[] {
  const lines = new Map<string, number>();
  const budget = isOwn(entry) ? { neighboursDefault: NEIGHBOURS_OF_OWN } : {};
  // A git merge can leave the same repro both as a known failure and as an ordinary entry. The ordinary entry is
  // stricter, so it sorts first and wins.
  const isKnown = ({ repro }: CorpusEntry): number => Number(repro.kept?.known !== undefined);
  return entries
    .toSorted((x, y) => isKnown(x) - isKnown(y))
    .flatMap(({ repro, corpusId, line, where }) => {
      demandNoBug(repro, where);
      // If the repro names a user's scenario that is not selected, assume that this scenario was renamed.
      const isTaken = repro.file === null || all.some(({ ref }) => ref.name === repro.scenario);
      if (repro.scenario !== entry.scenario.name && isTaken) {
        throw new UsageError(
          `${where}: this is a repro of ${quoted(repro.scenario)}, and the file belongs to ${quoted(entry.scenario.name)}. Move it to ${repro.scenario}.jsonl.`,
        );
      }
      const before = lines.get(corpusId);
      if (before !== undefined) {
        notice(`${where} is the same repro as line ${before}; it runs once.`);
        return [];
      }
      lines.set(corpusId, line);
      const kept = { ...repro, scenario: entry.scenario.name };
      const run = { entry, input: repro.input, origin: "corpus" as const, corpusId, kept, ...soleOf(repro) };
      return { ...run, ...budget, ...refusalOf(entry, repro, where) };
    });
}

/** Returns true for a built-in scenario run from a clone of Seedbed, whose corpus is part of Seedbed's sources. */
function isOwn({ ref }: Cataloged): boolean {
  return ref.file === null && isSeedbed(".");
}

function refusalOf({ scenario }: Cataloged, { input, kept }: Repro, where: string): Pick<ReplayRun, "refusal"> {
  // Check the specification outside the `try`, so that an error in it is not blamed on the corpus entry.
  demandSpecification(scenario);
  try {
    demandInput(scenario, input, reproPlaces(where));
    if (kept?.other !== undefined) demandInput(scenario, kept.other, reproPlaces(`${where}: kept.other`));
    return {};
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { refusal: error.message };
  }
}

/**
 * Throws UsageError if the repro was recorded with a catalogued bug patched in. The corpus runs on unpatched sources,
 * where such a repro would always pass and test nothing.
 */
export function demandNoBug({ bug }: Pick<Repro, "bug">, where: string): void {
  if (bug !== undefined)
    throw new UsageError(
      `${where}: bug: it failed with the bug ${quoted(bug.id)} of the bug catalogue applied, and a corpus runs without patches.`,
    );
}

/** Reports files in corpus/ that seem meant for a scenario but are misnamed, and so are never read. */
function noticeMisnamedFiles(files: readonly string[], selected: readonly Cataloged[], notice: Notice): void {
  const names = selected.flatMap(({ scenario, namesInFile = [] }) => [scenario.name, ...namesInFile]);
  const known = new Set<string>([...names, ...LISTED.map(({ name }) => name)]);
  for (const file of files) {
    const match = /^(.*)\.(jsonl?|ndjson)$/i.exec(file);
    if (match === null) continue;
    const name = known.has(match[1]!) ? match[1]! : match[1]!.toLowerCase();
    if (known.has(match[1]!) && file === corpusFileAmong(files, match[1]!)) continue;
    const meant = known.has(name) ? name : meantBy(name, selected);
    if (meant === null) continue;
    notice(
      `${path.join(CORPUS_FOLDER, file)} is not read: the corpus of ${meant} is ${meant}.jsonl, one repro a line.`,
    );
  }
}

/**
 * Returns the user's scenario that a misnamed corpus file is probably meant for: its source file has the base name
 * `name`, or its own name is similar. Returns null if there is none.
 */
function meantBy(name: string, selected: readonly Cataloged[]): string | null {
  const byFile = selected.find(({ ref }) => ref.file !== null && path.basename(ref.file).split(".")[0] === name);
  if (byFile !== undefined) return byFile.scenario.name;
  return nearest(
    name,
    selected.filter(({ ref }) => ref.file !== null).map(({ scenario }) => scenario.name),
  );
}
