/** Chooses among overloads, by the rules in https://www.postgresql.org/docs/15/typeconv-func.html. */
import { SqlError } from "../errors.ts";
import { chooseCommonType, isImplicit } from "../types/casts.ts";
import { VECTORS } from "../types/catalogue.ts";
import { arrayOf, isSameType, type SqlType, TYPES } from "../types/index.ts";
import type { Parameter, Signature } from "./overload.ts";

function parameterAt({ parameters }: Signature, index: number): Parameter {
  return parameters[Math.min(index, parameters.length - 1)]!;
}

/**
 * Returns the element type that the signature's polymorphic parameters take for these argument types. Returns the type
 * `unknown` if no argument determines it, and null if the arguments conflict.
 */
function elementOf(signature: Signature, types: readonly SqlType[]): SqlType | null {
  const elements: SqlType[] = [];
  for (const [index, type] of types.entries()) {
    const parameter = parameterAt(signature, index);
    if (typeof parameter !== "string" || parameter === "any" || type === TYPES.unknown) continue;
    const wantsArray = parameter === "anyarray" || parameter === "anycompatiblearray";
    if (type.element === null ? wantsArray : parameter === "anynonarray") return null;
    elements.push(wantsArray ? type.element! : type);
  }
  if (signature.parameters.includes("anyenum") && elements[0]?.category !== "E") return null;
  if (!signature.parameters.includes("anycompatiblearray")) {
    return elements.every((type) => isSameType(type, elements[0]!)) ? (elements[0] ?? TYPES.unknown) : null;
  }
  const common = chooseCommonType(elements);
  if (Array.isArray(common) || common.element !== null) return null;
  return elements.every((type) => isImplicit(type, common)) ? common : null;
}

function accepts(signature: Signature, types: readonly SqlType[]): boolean {
  const count = signature.parameters.length;
  if (signature.isVariadic === true ? types.length < count : types.length !== count) return false;
  const isCastable = types.every((type, index) => {
    const parameter = parameterAt(signature, index);
    if (parameter === "other") return type === TYPES.unknown;
    return typeof parameter === "string" || isImplicit(type, parameter);
  });
  return isCastable && elementOf(signature, types) !== null;
}

function withMost<S extends Signature>(
  candidates: readonly S[],
  types: readonly SqlType[],
  counts: (parameter: SqlType, type: SqlType) => boolean,
): readonly S[] {
  const scores = candidates.map((candidate) => {
    const counted = types.filter((type, index) => {
      const parameter = parameterAt(candidate, index);
      return typeof parameter !== "string" && counts(parameter, type);
    });
    return counted.length;
  });
  const best = Math.max(...scores);
  return candidates.filter((_, index) => scores[index] === best);
}

/**
 * Narrows the candidate overloads by their parameters for untyped arguments. Such an argument gets the string category
 * if any candidate accepts a string, or else the category on which all candidates agree.
 */
function byCategoryOfUnknowns<S extends Signature>(candidates: readonly S[], types: readonly SqlType[]): readonly S[] {
  let kept = candidates;
  for (const [index, type] of types.entries()) {
    if (type !== TYPES.unknown) continue;
    const traitsOf = (candidate: S): Pick<SqlType, "category" | "isPreferred"> => {
      const parameter = parameterAt(candidate, index);
      return typeof parameter === "string" ? { category: "P", isPreferred: false } : parameter;
    };
    const all = candidates.map(traitsOf);
    const categories = new Set(all.map(({ category }) => category));
    if (categories.size > 1 && !categories.has("S")) return candidates;
    const category = categories.has("S") ? "S" : all[0]!.category;
    const isPreferred = all.some((traits) => traits.category === category && traits.isPreferred);
    kept = kept.filter((one) => traitsOf(one).category === category && traitsOf(one).isPreferred === isPreferred);
  }
  return kept.length > 0 ? kept : candidates;
}

/** Returns the overloads that best match the argument types: none, one, or several if the call is ambiguous. */
export function bestOf<S extends Signature>(all: readonly S[], types: readonly SqlType[]): readonly S[] {
  let candidates: readonly S[] = all.filter((candidate) => accepts(candidate, types));
  candidates = withMost(candidates, types, (parameter, type) => parameter === type);
  candidates = withMost(
    candidates,
    types,
    (parameter, type) => parameter === type || (parameter.isPreferred && parameter.category === type.category),
  );
  if (candidates.length <= 1 || !types.includes(TYPES.unknown)) return candidates;
  candidates = byCategoryOfUnknowns(candidates, types);
  const [known, ...others] = new Set(types.filter((type) => type !== TYPES.unknown));
  if (known === undefined || others.length > 0) return candidates;
  const assumed = types.map(() => known);
  const accepting = candidates.filter((candidate) => accepts(candidate, assumed));
  return accepting.length === 1 ? accepting : candidates;
}

export function describeCall(name: string, types: readonly SqlType[]): string {
  return `function ${name}(${types.map((type) => type.displayName).join(", ")})`;
}

/**
 * Returns the overload of a function that Postgres would call, and throws if none or several match. `candidates` must
 * include all of Postgres's overloads.
 */
export function chooseOverload<S extends Signature>(
  name: string,
  candidates: readonly S[],
  types: readonly SqlType[],
): S {
  const [best, other] = bestOf(candidates, types);
  if (best === undefined) throw new SqlError("42883", `${describeCall(name, types)} does not exist`);
  if (other !== undefined) throw new SqlError("42725", `${describeCall(name, types)} is not unique`);
  return best;
}

/**
 * Returns the concrete parameter and result types of a call, with polymorphic types resolved from the argument `types`.
 */
export function instantiate(
  signature: Signature & { readonly result: Parameter },
  types: readonly SqlType[],
): { parameters: SqlType[]; result: SqlType } {
  const element = elementOf(signature, types)!;
  const actual = (parameter: Parameter, given: SqlType): SqlType => {
    if (typeof parameter !== "string") return parameter;
    if (parameter === "any") return given;
    if (element === TYPES.unknown) {
      throw new SqlError("42804", "could not determine polymorphic type because input has type unknown");
    }
    if (parameter === "anyarray" && VECTORS.includes(given)) return given;
    return parameter === "anyarray" || parameter === "anycompatiblearray" ? arrayOf(element) : element;
  };
  const parameters = types.map((type, index) => actual(parameterAt(signature, index), type));
  return { parameters, result: actual(signature.result, element) };
}
