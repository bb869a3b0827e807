/** Parses the values of flags. Throws UsageError for invalid, repeated or mistyped values that yargs would accept. */
import { GUIDED_STRATEGIES, isGuided, type SearchStrategy } from "../campaign/search/strategy.ts";
import { STRATEGIES } from "../nemesis/draw/strategies.ts";
import type { Strategy } from "../nemesis/index.ts";
import { integerOf } from "../runtime/command/values.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import type { ValidationMode } from "../run/specification/validation.ts";
import type { Seeds } from "../campaign/runs/choose.ts";
import { listedSeeds, numberedSeeds } from "../campaign/runs/run-plan.ts";
import { parseShard, type Shard } from "../campaign/runs/shard.ts";
import { defaultWorkers } from "../runtime/processes/capacity.ts";
import { demandSeed } from "./demand-seed.ts";

/**
 * Returns the number of workers for `--workers`: a count ("4") or a share of the usable cores ("50%"). The default is
 * all usable cores.
 */
export function workerCount(text: string | undefined): number {
  const cores = defaultWorkers();
  if (text === undefined) return cores;
  const share = /^(\d+)%$/.exec(text);
  if (share !== null) {
    const perCent = integerOf("--workers", share[1]!, 1);
    return Math.max(1, Math.floor((cores * perCent) / 100));
  }
  return integerOf("--workers", text, 1);
}

export function words(flag: string, text: string, known: readonly string[]): string[] {
  const list = text.split(",").map((word) => word.trim());
  for (const word of list) {
    if (!known.includes(word))
      throw new UsageError(`${flag}: there is no ${quoted(word)} (known are ${known.join(", ")}).`);
  }
  return list;
}

/**
 * Parses a value of `--until`, such as "new<0.001". The campaign stops when it expects fewer new behaviours per run
 * than the returned number.
 */
export function newPerRunOf(text: string): number {
  const value = Number(/^new<(\d*\.?\d+)$/.exec(text.replace(/\s/g, ""))?.[1] ?? 0);
  if (value > 0) return value;
  throw new UsageError(
    `--until: expected new<N, such as new<0.001 for one new behaviour in a thousand runs, found ${quoted(text)}.`,
  );
}

type StrategyFlags = { readonly strategy?: string | undefined; readonly plan?: string | undefined };

/**
 * Parses `--strategy` for a campaign. Throws UsageError if `--plan` is also given, because no faults are generated
 * then.
 */
export function searchStrategyOf({ strategy, plan }: StrategyFlags): { readonly strategy?: SearchStrategy } {
  if (strategy === undefined) return {};
  if (plan !== undefined)
    throw new UsageError("--strategy generates the faults and --plan lists them, so they cannot be given together.");
  const all = [...STRATEGIES, ...GUIDED_STRATEGIES];
  const known = all.find((name) => name === strategy);
  if (known !== undefined) return { strategy: known };
  throw new UsageError(`--strategy: there is no ${quoted(strategy)} (known are ${all.join(", ")}).`);
}

/** Parses `--strategy` for a single run. Throws UsageError for a guided strategy, whose runs depend on earlier runs. */
export function strategyOf(flags: StrategyFlags): { readonly strategy?: Strategy } {
  const { strategy } = searchStrategyOf(flags);
  if (isGuided(strategy))
    throw new UsageError(
      `--strategy ${strategy} derives each run from earlier runs, so a seed does not identify a run. Give its repro.json instead.`,
    );
  return strategy === undefined ? {} : { strategy };
}

/**
 * Returns which runs are validated against the scenario's specification: `--validate=all`, `--validate=sampled` (the
 * default) or none (`--no-validate`).
 */
export function validationMode(value: string | false | undefined): ValidationMode {
  if (value === undefined || value === "sampled") return "sampled";
  if (value === false) return "none";
  if (value === "all") return "all";
  throw new UsageError(`--validate: expected all or sampled, found ${quoted(value)} (--no-validate switches it off).`);
}

/**
 * Parses `--seed S` (repeatable), `--seeds A..B`, `--seeds N` or `--seeds unlimited`. Throws UsageError for an invalid
 * range, or if both flags are given.
 */
export function seedsOf(single: readonly string[], range: string | undefined, countDefault: number): Seeds {
  if (single.length > 0) {
    if (range !== undefined) throw new UsageError("--seed and --seeds cannot be given together.");
    if (single.some((seed) => seed === "")) throw new UsageError("--seed: a seed cannot be empty.");
    single.forEach(demandSeed);
    return { kind: "exact", seeds: listedSeeds([...new Set(single)]), text: single.join(",") };
  }
  if (range === undefined) return { kind: "counted", count: countDefault };
  if (range === UNLIMITED) return endlessSeeds(range);
  if (/^\d+$/.test(range)) {
    if (Number(range) > SEED_MAX) throw tooLarge(range);
    return { kind: "counted", count: integerOf("--seeds", range, 1) };
  }
  const match = /^(\d+)\.\.(\d+)$/.exec(range);
  const [first, last] = match === null ? [1, 0] : [Number(match[1]), Number(match[2])];
  if (last > SEED_MAX) throw tooLarge(range);
  if (match === null || first > last) {
    throw new UsageError(`--seeds: expected a count such as 200 or a range such as 1..500, found ${quoted(range)}.`);
  }
  return { kind: "exact", seeds: numberedSeeds("", first, last - first + 1), text: range };
}

export const UNLIMITED = "unlimited";

/** Returns a practically unlimited number of seeds, for a campaign that a limit or a failure ends. */
export function endlessSeeds(text: string): Seeds {
  return { kind: "counted", count: 1_000_000_000, text, isEndless: true };
}

/** Parses the value of `--shard`, such as "1/4". Shards may be numbered from 0 or from 1. */
export function shardOf(text: string): Shard {
  const shard = parseShard(text);
  if (shard !== null) return shard;
  throw new UsageError(`--shard: expected 1/N to N/N, or 0/N to N-1/N, such as 1/4; found ${quoted(text)}.`);
}

/**
 * Largest number that `--seeds` accepts. With it, the total number of runs of a hundred scenarios is still a safe
 * integer.
 */
const SEED_MAX = 10_000_000_000_000;

function tooLarge(range: string): UsageError {
  return new UsageError(`--seeds: expected numbers up to ${SEED_MAX}, found ${range}.`);
}
