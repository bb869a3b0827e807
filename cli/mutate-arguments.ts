/** The flags of `seedbed mutate`. */
import { isDeepStrictEqual } from "node:util";
import type { MutationChoice } from "../campaign/mutation/store.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { validationMode } from "./arguments.ts";
import { millisecondsOf, integerOf, pairs } from "../runtime/command/values.ts";

type Text = string | undefined;

export type MutateArguments = Readonly<
  Record<"scenarios" | "files" | "only" | "set", readonly string[]> &
    Record<"sample" | "sampleSeed" | "budget" | "seeds" | "base" | "minScore" | "grep", Text> &
    Record<"workers" | "out" | "resume", Text> &
    Record<"all" | "corpus" | "json" | "quiet" | "verbose", boolean> & {
      validate: Text | false;
      color: boolean | undefined;
    }
>;

const DEFAULTS: Omit<MutationChoice, "base"> = {
  scenarios: [],
  all: false,
  grep: null,
  set: {},
  validate: "sampled",
  corpus: true,
  files: [],
  sample: 30,
  sampleSeed: "seedbed",
  only: [],
  seeds: null,
  budgetMs: 10_000,
};

const SEEDS_MAX = 1_000_000_000;

/** Returns the settings of a new mutation test: the flags merged with the defaults. Throws UsageError. */
export function choiceOf(args: MutateArguments): MutationChoice {
  const given = givenOf(args);
  if (given.scenarios === undefined)
    throw new UsageError(
      'mutate needs the scenarios that are the test, such as: mutate my.scenario.ts --files "src/**/*.ts".',
    );
  if (given.only !== undefined && args.sample !== undefined)
    throw new UsageError("--only names the mutants and --sample draws them, so they cannot be given together.");
  return { ...DEFAULTS, base: given.sampleSeed ?? DEFAULTS.sampleSeed, ...given };
}

/**
 * Throws UsageError if a flag given with `--resume` differs from the stored settings of the mutation test. Repeating a
 * stored value is allowed.
 */
export function demandSameChoice(args: MutateArguments, stored: MutationChoice): void {
  if (args.out !== undefined) throw new UsageError("--resume continues in its directory, so --out cannot be given.");
  const names: { readonly [field: string]: string } = {
    scenarios: "the scenarios",
    sampleSeed: "--sample-seed",
    budgetMs: "--budget",
  };
  for (const [field, value] of Object.entries(givenOf(args))) {
    if (isDeepStrictEqual(value, stored[field as keyof MutationChoice])) continue;
    throw new UsageError(
      `--resume cannot change ${names[field] ?? `--${field}`}. Give --resume alone, or start a new test.`,
    );
  }
}

export function minScoreOf(text: Text): number {
  if (text === undefined) return 100;
  const score = Number(/^(\d+(?:\.\d+)?)%?$/.exec(text)?.[1]);
  if (score <= 100) return score;
  throw new UsageError(`--min-score: expected a percentage from 0 to 100, found ${quoted(text)}.`);
}

function givenOf(args: MutateArguments): Partial<MutationChoice> {
  const { scenarios, files, only, set, all, grep, validate, sample, sampleSeed, base, seeds, budget } = args;
  return {
    ...(scenarios.length === 0 ? {} : { scenarios }),
    ...(files.length === 0 ? {} : { files }),
    ...(only.length === 0 ? {} : { only: only.flatMap((names) => names.split(",")) }),
    ...(set.length === 0 ? {} : { set: pairs("--set", set) }),
    ...(args.corpus ? {} : { corpus: false }),
    ...(all ? { all } : {}),
    ...(grep === undefined ? {} : { grep }),
    ...(validate === undefined ? {} : { validate: validationMode(validate) }),
    ...(sample === undefined ? {} : { sample: sample === "all" ? null : integerOf("--sample", sample, 1) }),
    ...(sampleSeed === undefined ? {} : { sampleSeed }),
    ...(base === undefined ? {} : { base }),
    ...(seeds === undefined ? {} : { seeds: Math.min(SEEDS_MAX, integerOf("--seeds", seeds, 1)) }),
    ...(budget === undefined
      ? {}
      : { budgetMs: millisecondsOf("--budget", /^[1-9]\d*$/.test(budget) ? `${budget}s` : budget) }),
  };
}
