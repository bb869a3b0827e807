/** Types and helpers for declaring the overloads of SQL operators and functions. */
import type { HostRandom } from "../../../sim/host.ts";
import { type SqlType, typeByName, type Value } from "../types/index.ts";

/** The session state that SQL functions can read. Times are microseconds since 1970. */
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
  /** The offset of the session's time zone in microseconds, positive east of UTC. Default: 0. */
  readonly zoneUs?: number;
};

export type Volatility = "immutable" | "stable" | "volatile";
export type Call = (args: readonly Value[], environment: Environment) => Value;

/**
 * The pseudo-types that a signature may use. "other" stands for any Postgres type that is not implemented here. It
 * accepts only an untyped argument, and can thereby make a call ambiguous, as in Postgres.
 */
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
  /** True if the last parameter accepts one or more arguments. */
  readonly isVariadic?: boolean;
};

/**
 * One overload of an operator or a function. `bind` receives the actual parameter types and returns the implementation.
 * It is null for a Postgres overload that is not implemented here.
 */
export type Overload<Bound = Call> = Signature & {
  readonly name: string;
  readonly result: Parameter;
  /** If true, a null argument makes the result null, and the function is not called. */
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

/**
 * Declares one overload for each of the space-separated `names`. A signature looks like "text int4 -> text". In it,
 * "any..." is variadic, and "_text" is an array of text.
 */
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

/**
 * Declares overloads whose result `compute` derives from the argument values alone, without their types or the session.
 */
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
 * Declares Postgres overloads that are not implemented here, one per parameter list. Each name must declare all of
 * Postgres's overloads for the supported types. Resolution then chooses as Postgres does, and a call that matches no
 * overload is an error in Postgres too.
 */
export function missing<Bound = Call>(names: string, ...parameters: string[]): Overload<Bound>[] {
  return parameters.flatMap((list) => generic<Bound>(names, `${list} -> void`, null));
}
