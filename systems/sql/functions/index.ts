/**
 * Resolves an operator, a function or an aggregate from its name and argument types. An unknown name is reported as
 * unsupported.
 */
import { SqlError, UnsupportedError } from "../errors.ts";
import { type SqlType, TYPES } from "../types/index.ts";
import { AGGREGATES, type Start } from "./aggregates.ts";
import { ARITHMETIC } from "./arithmetic.ts";
import { ARRAYS } from "./arrays.ts";
import { COMPARISONS } from "./comparison.ts";
import { ENVIRONMENT } from "./environment.ts";
import { JSON_OPERATIONS } from "./json.ts";
import { JSON_BUILDERS } from "./json-builders.ts";
import type { Call, Overload, Volatility } from "./overload.ts";
import { bestOf, chooseOverload, describeCall, instantiate } from "./resolve.ts";
import { TEXT } from "./text.ts";
import { TIME } from "./time.ts";
import { TIME_FIELDS } from "./time-fields.ts";

export type { Environment } from "./overload.ts";
export { chooseOverload };

/**
 * The resolved parameter and result types of a call. The caller must cast each argument to its parameter's type. A
 * parameter of the type `unknown` receives the text of a literal.
 */
type Typed = { readonly parameters: readonly SqlType[]; readonly result: SqlType };
export type Routine = Typed & { readonly isStrict: boolean; readonly volatility: Volatility; readonly call: Call };
export type Aggregate = Typed & { readonly start: Start };

function byName<Bound>(overloads: readonly Overload<Bound>[]): ReadonlyMap<string, readonly Overload<Bound>[]> {
  const groups = new Map<string, Overload<Bound>[]>(overloads.map(({ name }) => [name, []]));
  for (const overload of overloads) groups.get(overload.name)!.push(overload);
  return groups;
}

const ROUTINES_BY_NAME: ReadonlyMap<string, readonly Overload[]> = byName(
  [COMPARISONS, ARITHMETIC, TEXT, TIME, TIME_FIELDS, JSON_OPERATIONS, JSON_BUILDERS, ARRAYS, ENVIRONMENT].flat(),
);
const AGGREGATES_BY_NAME: ReadonlyMap<string, readonly Overload<Start>[]> = byName(AGGREGATES);

function routineOf(overload: Overload, types: readonly SqlType[], describe: () => string): Routine {
  if (overload.bind === null) throw new UnsupportedError(describe());
  const { parameters, result } = instantiate(overload, types);
  const { isStrict, volatility } = overload;
  return { parameters, result, isStrict, volatility, call: overload.bind(parameters) };
}

export function resolveOperator(name: string, left: SqlType | null, right: SqlType): Routine {
  const candidates = ROUTINES_BY_NAME.get(name);
  if (candidates === undefined) throw new UnsupportedError(`operator ${name}`);
  const types = left === null ? [right] : [left, right];
  // First look for an exact match, assuming that an untyped operand has the type of the other operand.
  const assumed = types.map((type) =>
    type === TYPES.unknown ? (types.find((other) => other !== type) ?? type) : type,
  );
  const exact = candidates.find(
    ({ parameters }) =>
      parameters.length === types.length && parameters.every((type, index) => type === assumed[index]),
  );
  const [best, other] = exact === undefined ? bestOf(candidates, types) : [exact];
  const shown = `${left?.displayName ?? ""} ${name} ${right.displayName}`.trim();
  if (best === undefined) throw new SqlError("42883", `operator does not exist: ${shown}`);
  if (other !== undefined) throw new SqlError("42725", `operator is not unique: ${shown}`);
  return routineOf(best, types, () => `operator ${shown}`);
}

export function resolveFunction(name: string, types: readonly SqlType[]): Routine {
  const candidates = ROUTINES_BY_NAME.get(name);
  if (candidates === undefined) throw new UnsupportedError(`function ${name}`);
  return routineOf(chooseOverload(name, candidates, types), types, () => describeCall(name, types));
}

export function isAggregate(name: string): boolean {
  return AGGREGATES_BY_NAME.has(name);
}

/** Resolves an aggregate call. Returns null if no aggregate has this name. For `count(*)`, `types` is empty. */
export function resolveAggregate(name: string, types: readonly SqlType[]): Aggregate | null {
  const candidates = AGGREGATES_BY_NAME.get(name);
  if (candidates === undefined) return null;
  const overload = chooseOverload(name, candidates, types);
  if (overload.bind === null) throw new UnsupportedError(describeCall(name, types));
  const { parameters, result } = instantiate(overload, types);
  return { parameters, result, start: overload.bind(parameters) };
}
