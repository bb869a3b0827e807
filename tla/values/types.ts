/**
 * The values of TLA+.
 *
 * Finite values are hash-consed by a Universe: equal values are the same object, so equality is identity. Functions,
 * tuples, sequences and records are one kind (a function with an enumerated domain; a tuple's domain is 1..n). Sets
 * that are large or endless stay lazy (an interval, SUBSET S, [S -> T], ...) until they are compared, stored or put
 * into another value; membership in them needs no enumeration.
 */

export type StringValue = {
  readonly kind: "string";
  readonly id: number;
  readonly hash: number;
  readonly text: string;
};
/** An uninterpreted constant of the configuration: equal only to itself. */
export type ModelValue = { readonly kind: "model"; readonly id: number; readonly hash: number; readonly text: string };
export type SetValue = {
  readonly kind: "set";
  readonly id: number;
  readonly hash: number;
  /** Invariant: sorted by `Universe.compare`, no duplicates, every element finite and interned. */
  readonly elements: readonly Value[];
  /** A lookup table from element to index. It is built only after a large set has been searched many times. */
  positions: Map<Value, number> | undefined;
  scans?: number;
};
export type FcnValue = {
  readonly kind: "fcn";
  readonly id: number;
  readonly hash: number;
  readonly domain: SetValue;
  /** Invariant: values[i] is the function's value at domain.elements[i]. */
  readonly values: readonly Value[];
  readonly isTuple: boolean;
  /**
   * Cached links of a sequence, set by `extend`: `shorter` is a proper prefix, and `longer` is an extension by one
   * item.
   */
  shorter?: FcnValue | undefined;
  longer?: FcnValue | undefined;
};

/** A finite set as a count, and its elements by their position from 0. */
export type IndexedSet = { readonly count: bigint; readonly at: (index: bigint) => Value };
/**
 * Enumerates the elements of a filtered set directly, in the order of its base set, without testing every element of
 * the base.
 */
export type SetGenerator = {
  readonly visit: (stop: (value: Value) => boolean) => boolean;
  readonly index: (() => IndexedSet) | undefined;
};

type NormalForm = { normal: SetValue | undefined };
export type LazySet = NormalForm &
  (
    | { readonly kind: "interval"; readonly low: number; readonly high: number }
    | { readonly kind: "powerset"; readonly base: Value }
    | { readonly kind: "fcnSet"; readonly domain: Value; readonly range: Value }
    | { readonly kind: "recordSet"; readonly names: SetValue; readonly sets: readonly Value[] }
    | { readonly kind: "product"; readonly sets: readonly Value[] }
    | {
        readonly kind: "filter";
        readonly base: Value;
        readonly test: (value: Value) => boolean;
        readonly generator?: SetGenerator;
        /** For a set difference: what is removed from the base. */
        readonly excluded?: Value;
      }
    | { readonly kind: "cup"; readonly left: Value; readonly right: Value }
    | { readonly kind: "sequences"; readonly of: Value }
    | { readonly kind: "endless"; readonly name: string; readonly test: (value: Value) => boolean }
  );
/**
 * A function that is evaluated lazily for each argument: a function definition, which may be recursive, or a function
 * with an infinite domain.
 */
export type LazyFcn = {
  readonly kind: "lazyFcn";
  readonly domain: Value;
  /**
   * Computes the value at `argument`. All functions created by one expression share this closure; `home` holds each
   * one's captured frame.
   */
  readonly compute: (self: LazyFcn, argument: Value) => Value;
  readonly home: unknown;
  /** The cached values by argument. Only a recursive function has this cache. */
  readonly memo: Map<Value, Value> | undefined;
  normal: FcnValue | undefined;
};
/** An operator passed as an argument, or a LAMBDA. */
export type OperatorValue = {
  readonly kind: "operator";
  readonly name: string;
  readonly arity: number;
  readonly apply: (args: readonly Value[]) => Value;
};
export type Thing = StringValue | ModelValue | SetValue | FcnValue;
export type Value = number | boolean | Thing | LazySet | LazyFcn | OperatorValue;

/** Maximum number of elements in a set that is enumerated in full. TLC has the same limit. */
export const SET_SIZE_MAX = 1_000_000;
