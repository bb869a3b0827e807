/** Resolves the options of a mutation test to its runs, files and mutants. It executes no run and writes no file. */
import * as fs from "node:fs";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { changedSources, hashSources, hashUserFile, type Sources } from "../../runtime/sources/sources.ts";
import type { Cataloged } from "../catalog.ts";
import { chooseRuns } from "../runs/choose.ts";
import type { RunPlan } from "../runs/run-plan.ts";
import { findFiles, readSources, type SourceTexts } from "./files.ts";
import { instrument, listMutants } from "./instrument.ts";
import { drawSample, hashOf, type Mutant, pickNamed } from "./mutant.ts";
import type { MutationChoice } from "./store.ts";

export type Prepared = {
  readonly choice: MutationChoice;
  readonly scenarios: readonly Cataloged[];
  readonly runs: RunPlan;
  /** The original text of each file that has mutants. `instrumented` has the text with the mutants inserted. */
  readonly texts: SourceTexts;
  readonly instrumented: SourceTexts;
  /** The total number of mutants in the files, before sampling. */
  readonly total: number;
  readonly mutants: readonly Mutant[];
  /** Hashes of all code and corpus entries that can affect a run. A resumed mutation test must have the same hashes. */
  readonly sources: Sources;
};

/** The seed count used if `--seeds` is not given. It is more than any time budget allows. */
const SEEDS_UNLIMITED = 1_000_000_000;
const NAMES_SHOWN_MAX = 5;

/**
 * Selects the runs and mutants of a mutation test, and instruments the files. When resuming, `earlier` has the stored
 * source hashes, which must still match. Throws UsageError.
 */
export async function prepare(
  choice: MutationChoice,
  earlier: Sources | null,
  notice: (message: string) => void,
): Promise<Prepared> {
  const files = await findFiles(choice.files);
  const {
    selected: scenarios,
    runs,
    corpus,
  } = await chooseRuns(
    {
      scenarios: choice.scenarios,
      isAll: choice.all,
      ...(choice.grep === null ? {} : { grep: choice.grep }),
      seeds: { kind: "counted", count: choice.seeds ?? SEEDS_UNLIMITED },
      isSeedsOnly: !choice.corpus,
      settings: choice.set,
      kinds: null,
    },
    choice.base,
    notice,
  );
  if (scenarios.length === 0) throw new UsageError(`--grep ${quoted(choice.grep)} matches none of the scenarios.`);
  for (const { refusal } of corpus) if (refusal !== undefined) throw new UsageError(refusal);
  const all = readSources(files);
  const sources = {
    ...hashSources(),
    ...hashScenarios(scenarios),
    ...Object.fromEntries([...all].map(([file, text]) => [`mutated ${file}`, hashOf(text)])),
    corpus: hashOf(...Array.from({ length: runs.corpusLength }, (_, index) => runs.at(index).corpusId ?? "")),
    node: process.versions.node,
  };
  const changed = earlier === null ? [] : changedSources(earlier, sources);
  if (changed.length > 0)
    throw new UsageError(
      `--resume: the sources have changed since this mutation test began (${listed(changed)}). Start a new one.`,
    );
  const found = await listMutants(all);
  if (found.length === 0) throw new UsageError(`--files: there is nothing to mutate in ${listed(files)}.`);
  const mutants =
    choice.only.length > 0
      ? pickNamed(found, choice.only)
      : drawSample(found, choice.sample ?? found.length, choice.sampleSeed);
  const mutable = new Set(found.map(({ file }) => file));
  const texts = new Map([...all].filter(([file]) => mutable.has(file)));
  const instrumented = await instrument(texts, mutants);
  return { choice, scenarios, runs, texts, instrumented, total: found.length, mutants, sources };
}

function hashScenarios(scenarios: readonly Cataloged[]): Sources {
  const files = new Set(scenarios.flatMap(({ ref }) => ref.file ?? []));
  return Object.assign({}, ...[...files].map((file) => hashUserFile(file, process.cwd())));
}

/**
 * Throws UsageError if a scenario file or one of its imports was edited during the test. Each new process reads them
 * from disk, so a mutant would be blamed for the edit. The mutated files are loaded from copies, and may be edited.
 */
export function demandUnedited({ scenarios, sources, texts }: Prepared): void {
  const gone = scenarios.flatMap(({ ref: { file } }) => (file === null || fs.existsSync(file) ? [] : [file]));
  const now = gone.length > 0 ? {} : hashScenarios(scenarios);
  const edited = [...gone, ...Object.keys(now).filter((name) => now[name] !== sources[name] && !texts.has(name))];
  if (edited.length > 0)
    throw new UsageError(
      `${listed(edited)} changed during the mutation test. Undo that and use --resume, or start a new one.`,
    );
}

/** Joins the first few names for a message, followed by "and N more" if there are others. */
export function listed(names: readonly string[]): string {
  const more = names.length - NAMES_SHOWN_MAX;
  return `${names.slice(0, NAMES_SHOWN_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
