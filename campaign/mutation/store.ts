/** Stores a mutation test in a folder: its options, and a log line for each unmutated run and each finished mutant. */
import { ignoreInGit } from "../../runtime/files/git-ignore.ts";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { z } from "zod";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Sources } from "../../runtime/sources/sources.ts";
import type { ValidationMode } from "../../run/specification/validation.ts";
import { shellFlag } from "../../runtime/text/shell.ts";
import { readTextFile } from "../store/document.ts";
import { demandDocument, parseJson } from "../../runtime/files/json-document.ts";
import { demandVersion, FORMAT_VERSIONS } from "../store/formats.ts";
import { lockFolder } from "../store/lock.ts";
import { makeFolder, newRunFolder, withUsageError, writeWhole, withStoreError } from "../store/store.ts";
import type { BaselineEntry } from "./baseline.ts";
import { hashOf } from "./mutant.ts";
import type { Trial } from "./trial.ts";

/** All options that determine the result of a mutation test. */
export type MutationChoice = {
  readonly scenarios: readonly string[];
  readonly all: boolean;
  readonly grep: string | null;
  readonly set: { readonly [name: string]: string };
  readonly validate: ValidationMode;
  /** True if the corpus entries run before the seeds. */
  readonly corpus: boolean;
  readonly files: readonly string[];
  /** The number of mutants to sample, or null to test every mutant. */
  readonly sample: number | null;
  readonly sampleSeed: string;
  /** The mutants to test instead of a sample, by id or `file:line`. Empty if a sample is used. */
  readonly only: readonly string[];
  readonly base: string;
  /** Maximum number of seeds per scenario, or null for as many as the budget allows. */
  readonly seeds: number | null;
  readonly budgetMs: number;
};

export type MutationConfig = { readonly choice: MutationChoice; readonly sources: Sources };

export type Progress = { readonly baseline: BaselineEntry } | { readonly mutant: string; readonly trial: Trial };

const CONFIG = "mutation.json";
const PROGRESS = "progress.log";
const CHECKSUM_LENGTH = 8;

const count = z.number().int().positive();
const CONFIG_SCHEMA = z.object({
  choice: z.object({
    scenarios: z.array(z.string()),
    all: z.boolean(),
    grep: z.string().nullable(),
    set: z.record(z.string(), z.string()),
    validate: z.enum(["sampled", "all", "none"]),
    corpus: z.boolean(),
    files: z.array(z.string()),
    sample: count.nullable(),
    sampleSeed: z.string(),
    only: z.array(z.string()),
    base: z.string(),
    seeds: count.nullable(),
    budgetMs: count,
  }),
  sources: z.record(z.string(), z.string()),
});

/** The absolute path of `out`, or by default a new folder under .seedbed/mutations. */
export function mutationFolder(out: string | undefined): string {
  const name = path.basename(newRunFolder("", randomBytes(3).toString("hex"), new Date()));
  return path.resolve(out ?? path.join(".seedbed", "mutations", name));
}

/** Reads the stored options and source hashes of the mutation test in `folder`. Throws UsageError. */
export function readConfig(folder: string): MutationConfig {
  const file = path.join(folder, CONFIG);
  if (!fs.existsSync(file)) throw new UsageError(`--resume: ${folder} contains no mutation test: it has no ${CONFIG}.`);
  const value = parseJson(readTextFile(file), file);
  demandVersion("mutation", value, file);
  demandDocument(CONFIG_SCHEMA, value, file, "Expected a file written by seedbed mutate.");
  return value as MutationConfig;
}

export class MutationStore {
  readonly folder: string;
  /** The folder for temporary files, which `close` removes. */
  readonly scratch: string;
  readonly #unlock: () => void;

  /**
   * Locks the folder until `close`. Starts a new test in it if `config` is given, and otherwise resumes. Throws
   * UsageError.
   */
  constructor(folder: string, config: MutationConfig | null) {
    this.folder = folder;
    this.scratch = path.join(folder, "instrumented");
    this.#unlock = withUsageError(folder, () => {
      makeFolder(folder);
      if (config !== null) demandEmpty(folder);
      ignoreInGit(folder);
      const unlock = lockFolder(folder);
      fs.rmSync(this.scratch, { recursive: true, force: true });
      return unlock;
    });
    if (config !== null) this.write(CONFIG, { format: FORMAT_VERSIONS.mutation, ...config });
  }

  /** Returns the logged results. A truncated or damaged line is skipped, so that its work is done again. */
  read(): Progress[] {
    const file = path.join(this.folder, PROGRESS);
    if (!fs.existsSync(file)) return [];
    const lines = fs.readFileSync(file, "utf8").split("\n");
    if (lines.at(-1) !== "") withStoreError(file, () => fs.appendFileSync(file, "\n"));
    return lines.flatMap((line) => {
      const json = line.slice(CHECKSUM_LENGTH + 1);
      return line === lineOf(json) ? [JSON.parse(json) as Progress] : [];
    });
  }

  append(progress: Progress): void {
    const file = path.join(this.folder, PROGRESS);
    withStoreError(file, () => fs.appendFileSync(file, `${lineOf(JSON.stringify(progress))}\n`));
  }

  write(name: string, value: unknown): void {
    const file = path.join(this.folder, name);
    withStoreError(file, () => writeWhole(file, `${JSON.stringify(value, null, 2)}\n`));
  }

  close(): void {
    fs.rmSync(this.scratch, { recursive: true, force: true, maxRetries: 3 });
    this.#unlock();
  }
}

function lineOf(json: string): string {
  return `${hashOf(json).slice(0, CHECKSUM_LENGTH)} ${json}`;
}

function demandEmpty(folder: string): void {
  if (fs.existsSync(path.join(folder, CONFIG)))
    throw new UsageError(
      `${folder} already contains a mutation test. Continue it with ${shellFlag("--resume", folder)}, or choose another --out.`,
    );
  if (fs.readdirSync(folder).length > 0) throw new UsageError(`${folder} is not empty. Choose another --out.`);
}
