/** Draws the arguments of calls: before the run, or at the call if they depend on an earlier result. */
import { type PlainJson, show } from "../../checkers/history.ts";
import { copyOf, jsonOf, tagOf } from "../../checkers/linearizability/plain/data.ts";
import { type Untyped, valueOfArguments } from "../../checkers/linearizability/plain/model.ts";
import { suggestion } from "../../nemesis/issue.ts";
import { ScenarioError } from "../../run/definition/scenario-error.ts";
import { hashWords } from "../../sim/hash.ts";
import { Random } from "../../sim/random.ts";
import type { Generators } from "./definition.ts";

/**
 * The value of a planned call, as repros store it. `$call` is the version of this format. Without `value`, the call
 * draws its arguments from `seed` when it is invoked. Without `unique`, each attempt gets a new number.
 */
export type Planned = {
  readonly $call: 1;
  readonly unique?: number;
  readonly seed?: number;
  readonly value?: PlainJson;
  readonly isFinal?: true;
};

export type Earlier = { readonly unique: number; readonly timeUs: number; readonly result: PlainJson };

const NO_RESULT = new Error("There is no earlier result yet.");

/** The arguments as a history has them. Undefined if `pick` has no result for a function that the generator names. */
export function drawValue(
  generators: Generators,
  { f, unique, seed }: { readonly f: string; readonly unique: number; readonly seed: number },
  pick: (name: string, random: Random) => Earlier | undefined = () => undefined,
): PlainJson | undefined {
  const [generator, random, part] = [generators[f]!, new Random(`${seed}`, `${unique}`), `the generator of ${f}`];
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
  return valueOfArguments(given.map(jsonOf));
}

/** Each result draws its own lot, so the choice stays the same when shrinking removes other calls. */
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

/** What an arbitrary uses of fast-check's class Random, so that Seedbed need not load the package. */
function forFastCheck(random: Random): object {
  const nextBigInt = (min: bigint, max: bigint): bigint => {
    let bits = BigInt(random.uint32());
    for (let rest = max - min; rest > 0n; rest >>= 32n) bits = (bits << 32n) | BigInt(random.uint32());
    return min + (bits % (max - min + 1n));
  };
  const nextInt = (min = -0x8000_0000, max = 0x7fff_ffff): number => Number(nextBigInt(BigInt(min), BigInt(max)));
  return {
    nextBigInt,
    nextInt,
    next: (bits: number) => nextInt(0, (1 << bits) - 1),
    nextBoolean: () => nextInt(0, 1) === 1,
    nextDouble: () => random.uint32() / 0x1_0000_0000,
    clone: () => forFastCheck(random.fork(`${random.uint32()}`)),
  };
}
