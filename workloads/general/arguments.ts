/** Generates the arguments of calls: before the run, or at invocation if they depend on an earlier result. */
import { type PlainJson, show } from "../../checkers/history.ts";
import { copyOf, tagOf } from "../../checkers/linearizability/plain/data.ts";
import { type Untyped, valueOfArguments } from "../../checkers/linearizability/plain/model.ts";
import { jsonOf } from "../../checkers/linearizability/plain/results.ts";
import { suggestion } from "../../nemesis/issue.ts";
import { ScenarioError } from "../../run/definition/scenario-error.ts";
import { hashWords } from "../../sim/hash.ts";
import { Random } from "../../sim/random.ts";
import type { Generators } from "./definition.ts";

/**
 * The value of a planned call, as repros store it. `$call` is the version of this format. Without `value`, the call
 * generates its arguments from `seed` when it is invoked. Without `unique`, each attempt gets a new number.
 */
export type Planned = {
  readonly $call: 1;
  readonly unique?: number;
  readonly seed?: number;
  readonly value?: PlainJson;
  readonly isFinal?: true;
  /** After healing, the name of the write that threw an expected error, and that this call replaces. */
  readonly insteadOf?: string;
};

export type Earlier = { readonly unique: number; readonly timeUs: number; readonly result: PlainJson };

/** The inputs for generating one call's arguments. */
type Draw = { readonly f: string; readonly unique: number; readonly seed: number };
/** An integer of any size, as fast-check 3 represents it: 32-bit words, most significant first. */
type ArrayInt = { readonly sign: number; readonly data: readonly number[] };

const NO_RESULT = new Error("There is no earlier result yet.");

/**
 * Generates a call's arguments, in the form that a history stores. Returns undefined if the generator needs an earlier
 * result that `pick` does not have.
 */
export function drawValue(
  generators: Generators,
  { f, unique, seed }: Draw,
  pick: (name: string, random: Random) => Earlier | undefined = () => undefined,
): PlainJson | undefined {
  const generator = generators[f]!;
  const random = new Random(`${seed}`, `${unique}`);
  const part = `the generator of ${f}`;
  const earlier = (name: string | number): Untyped => {
    if (!Object.hasOwn(generators, name))
      throw new TypeError(`earlier(${show(name)}): ${suggestion(`${name}`, Object.keys(generators), "Operations")}`);
    const found = pick(`${name}`, random);
    if (found === undefined) throw NO_RESULT;
    return copyOf(found.result);
  };
  let args: unknown;
  try {
    args =
      typeof generator === "function"
        ? generator(random, { unique, earlier })
        : generator.generate(forFastCheck(random) as never, undefined).value;
  } catch (error) {
    if (error === NO_RESULT) return undefined;
    throw new ScenarioError(part, null, error);
  }
  if (!Array.isArray(args)) throw new ScenarioError(part, `expected a list of arguments, found ${show(jsonOf(args))}.`);
  const given = args.slice(0, args.findLastIndex((each) => each !== undefined) + 1);
  if (!isJson(given)) throw new ScenarioError(part, "arguments must be JSON data. Convert them in the participant.");
  return valueOfArguments(given.map((each) => jsonOf(each)));
}

/**
 * Picks a random earlier result, favouring recent ones. Each result gets an independent score, so the choice stays the
 * same when shrinking removes other calls.
 */
export function recentOf(results: readonly Earlier[], random: Random, nowUs: number): Earlier | undefined {
  const lot = `${random.uint32()}`;
  const scores = results.map(({ unique, timeUs }) => (hashWords([lot, `${unique}`]) >>> 0) * (nowUs - timeUs + 10_000));
  return results[scores.indexOf(Math.min(...scores))];
}

function isJson(value: unknown): boolean {
  if (Array.isArray(value)) return value.every(isJson);
  if (tagOf(value) === "Object") return Object.values(value as object).every((it) => it === undefined || isJson(it));
  return jsonOf(value) === value;
}

/**
 * Implements the methods of fast-check's class Random that arbitraries use, so that Seedbed need not load the package.
 */
function forFastCheck(random: Random, drawn: number[] = [], position = 0): object {
  // A clone shares the sequence of random words with its original, but has its own position in it.
  const nextWord = (): number => (drawn[position++] ??= random.uint32());
  const nextBigInt = (min: bigint, max: bigint): bigint => {
    let bits = BigInt(nextWord());
    for (let rest = max - min; rest > 0n; rest >>= 32n) bits = (bits << 32n) | BigInt(nextWord());
    return min + (bits % (max - min + 1n));
  };
  const nextInt = (min = -0x8000_0000, max = 0x7fff_ffff): number => Number(nextBigInt(BigInt(min), BigInt(max)));
  return {
    nextBigInt,
    nextInt,
    nextArrayInt: (min: ArrayInt, max: ArrayInt): ArrayInt => {
      const value = nextBigInt(bigIntOf(min), bigIntOf(max));
      const size = value < 0n ? -value : value;
      const length = Math.max(min.data.length, max.data.length);
      const data = Array.from({ length }, (_, i) => Number(BigInt.asUintN(32, size >> BigInt(32 * (length - 1 - i)))));
      return { sign: value < 0n ? -1 : 1, data };
    },
    next: (bits: number) => nextInt(0, (1 << bits) - 1),
    nextBoolean: () => nextInt(0, 1) === 1,
    nextDouble: () => nextWord() / 0x1_0000_0000,
    clone: () => forFastCheck(random, drawn, position),
  };
}

function bigIntOf({ sign, data }: ArrayInt): bigint {
  return BigInt(sign) * data.reduce((sum, word) => (sum << 32n) | BigInt(word), 0n);
}
