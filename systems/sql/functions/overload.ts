/** How operators and functions are declared. */
import type { HostRandom } from "../../../sim/host.ts";
import { type SqlType, typeByName, type Value } from "../types/index.ts";

/** What functions may know of their session. Times are microseconds since 1970. */
export type Environment = {
  readonly transactionUs: bigint;
  readonly statementUs: bigint;
  clockUs(): bigint;
  readonly random: HostRandom;
  readonly user: string;
  readonly database: string;
  /** The schemas of search_path. Default: none. */
  readonly path?: readonly string[];
  readonly backendPid: number;
  /** How far the time zone is ahead of UTC. Default: 0. */
  readonly zoneUs?: number;
};

export type Volatility = "immutable" | "stable" | "volatile";
export type Call = (args: readonly Value[], environment: Environment) => Value;

/** "other" stands for a type that only Postgres has. It can take an untyped argument, and so make a call ambiguous. */
const PSEUDO_TYPES = [
  "other",
  "any",
  "anyelement",
  "anyarray",
  "anynonarray",
  "anyenum",
  "anycompatible",
  "anycompatiblearray",
] as const;
export type Parameter = SqlType | (typeof PSEUDO_TYPES)[number];

export type Signature = {
  readonly parameters: readonly Parameter[];
  /** The last parameter stands for one or more. */
  readonly isVariadic?: boolean;
};

/** One operator or function. `bind` gets the actual parameter types; it is null if only Postgres has the overload. */
export type Overload<Bound = Call> = Signature & {
  readonly name: string;
  readonly result: Parameter;
  /** The result is null if an argument is, without a call. */
  readonly isStrict: boolean;
  readonly volatility: Volatility;
  readonly bind: ((types: readonly SqlType[]) => Bound) | null;
};

export type Traits = { readonly isStrict?: boolean; readonly volatility?: Volatility };
export const STABLE: Traits = { volatility: "stable" };
export const VOLATILE: Traits = { volatility: "volatile" };
export const TAKES_NULL: Traits = { isStrict: false };

function parameterOf(name: string): Parameter {
  const parameter = typeByName(name) ?? PSEUDO_TYPES.find((pseudo) => pseudo === name);
  if (parameter === undefined) throw new Error(`The signature names the unknown type ${name}.`);
  return parameter;
}

/** `names` are separated by spaces. A signature is "text int4 -> text"; "any..." is variadic; "_text" is an array. */
export function generic<Bound = Call>(
  names: string,
  signature: string,
  bind: Overload<Bound>["bind"],
  { isStrict = true, volatility = "immutable" }: Traits = {},
): Overload<Bound>[] {
  const parameters = signature.match(/\w+/g)!.map(parameterOf);
  const result = parameters.pop()!;
  const isVariadic = signature.includes("...");
  return names.split(" ").map((name) => ({ name, parameters, isVariadic, result, isStrict, volatility, bind }));
}

/** An overload that needs only its arguments. */
export function define(
  names: string,
  signature: string,
  compute: (...args: never[]) => Value,
  traits?: Traits,
): Overload[] {
  const call: Call = (args) => compute(...(args as never[]));
  return generic(names, signature, () => call, traits);
}

/**
 * Overloads that only Postgres has, by their parameters. A name's overloads must be complete for our types: then
 * resolution chooses as Postgres does, and a call that matches none is an error there too.
 */
export function missing<Bound = Call>(names: string, ...parameters: string[]): Overload<Bound>[] {
  return parameters.flatMap((list) => generic<Bound>(names, `${list} -> void`, null));
}
