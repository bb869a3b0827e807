/**
 * A Universe creates, interns, orders and compares the values of one model.
 *
 * Equal finite values are the same object. Set elements are in TLC's order, which CHOOSE and printing follow: numbers
 * by size, strings and model values by first appearance, and sets and functions by size and then element by element.
 * The intern tables are never emptied, because values are few compared with states.
 */
import { fail } from "../errors.ts";
import { enumerate, isEndless, isLazySet } from "./lazy.ts";
import { showValue } from "./print.ts";
import type { FcnValue, LazyFcn, ModelValue, OperatorValue, SetValue, StringValue, Thing, Value } from "./types.ts";

const SCAN_MAX = 8;
/** A set gets a lookup table after this many linear searches, which cost about as much as building the table. */
const SCANS_BEFORE_INDEX = 64;
const SMALL = 0x20000000;
const CODE_OF_FALSE = 0;
const CODE_OF_TRUE = 1;

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e3779b1);
  return product ^ (product >>> 15);
}

function hashOf(value: Value): number {
  if (typeof value === "number") return mix(0x51ed27, value | 0);
  if (typeof value === "boolean") return value ? 0x2f0b4c : 0x6e1d77;
  return (value as Thing).hash;
}

/**
 * Returns the term that one value contributes to a hash. A function's hash is its domain's plus one term per value, and
 * a set's is a sum of one term per element. So the hash of a modified copy is computed in constant time.
 */
export function hashAt(position: number, value: Value): number {
  return mix(hashOf(value), Math.imul(position + 1, 0x85ebca6b));
}

function hashOfAll(seed: number, values: readonly Value[], stride: number): number {
  let hash = seed;
  for (let i = 0; i < values.length; i++) hash = (hash + hashAt(i * stride, values[i]!)) | 0;
  return hash;
}

function hashText(text: string, seed: number): number {
  let hash = seed;
  for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
  return hash;
}

const ranks: Readonly<Record<string, number>> = { boolean: 0, number: 1, string: 2, fcn: 3, set: 4, model: 5 };

/** Returns a value's kind for comparisons. A lazy set counts as "set", and a lazy function as "fcn". */
export function kindOf(value: Value): string {
  if (typeof value !== "object") return typeof value;
  if (value.kind === "lazyFcn") return "fcn";
  return isLazySet(value) ? "set" : value.kind;
}

export class Universe {
  readonly #strings = new Map<string, StringValue>();
  readonly #models = new Map<string, ModelValue>();
  readonly #bigNumbers = new Map<number, number>();
  readonly #byId: (Thing | number | boolean)[] = [false, true];
  #setTable: (SetValue | undefined)[] = new Array<SetValue | undefined>(1024);
  #setCount = 0;
  #fcnTable: (FcnValue | undefined)[] = new Array<FcnValue | undefined>(1024);
  #fcnCount = 0;
  readonly #ranges: (SetValue | undefined)[] = [];
  /**
   * Counts reads of the next state. If a computation leaves it unchanged, the result depends only on constants and the
   * current state, and may be cached. Otherwise it must not be, because the same frame is used to try other next
   * states.
   */
  nextReads: number = 0;
  readonly emptySet: SetValue;
  readonly booleans: SetValue;
  readonly emptyTuple: FcnValue;

  constructor() {
    this.emptySet = this.sortedSet([]);
    this.booleans = this.sortedSet([false, true]);
    this.emptyTuple = this.tuple([]);
  }

  /** The number of interned values, from which their memory use is estimated. */
  get size(): number {
    return this.#byId.length;
  }

  string(text: string): StringValue {
    const known = this.#strings.get(text);
    if (known !== undefined) return known;
    const made: StringValue = { kind: "string", id: this.#byId.length, hash: hashText(text, 0x1b873593), text };
    this.#byId.push(made);
    this.#strings.set(text, made);
    return made;
  }

  model(text: string): ModelValue {
    const known = this.#models.get(text);
    if (known !== undefined) return known;
    const made: ModelValue = { kind: "model", id: this.#byId.length, hash: hashText(text, 0x7f4a7c15), text };
    this.#byId.push(made);
    this.#models.set(text, made);
    return made;
  }

  /** Returns the interned set of the given values, which may be unsorted and contain duplicates. */
  set(values: readonly Value[]): SetValue {
    if (values.length === 0) return this.emptySet;
    const normal = values.map((value) => this.normalise(value));
    if (normal.length === 1) return this.sortedSet(normal);
    normal.sort((a, b) => this.compare(a, b));
    const distinct: Value[] = [normal[0]!];
    for (let i = 1; i < normal.length; i++) if (normal[i] !== normal[i - 1]) distinct.push(normal[i]!);
    return this.sortedSet(distinct);
  }

  /**
   * Interns a set whose elements are already normalised, sorted and distinct. The array is retained, and must not be
   * changed.
   */
  sortedSet(elements: readonly Value[], hash: number = hashOfAll(0x3c6ef372, elements, 0)): SetValue {
    const mask = this.#setTable.length - 1;
    let at = hash & mask;
    for (let found = this.#setTable[at]; found !== undefined; found = this.#setTable[at]) {
      if (found.hash === hash && sameElements(found.elements, elements)) return found;
      at = (at + 1) & mask;
    }
    const made: SetValue = { kind: "set", id: this.#byId.length, hash, elements, positions: undefined, scans: 0 };
    this.#byId.push(made);
    this.#setTable[at] = made;
    if (++this.#setCount * 2 > mask) this.#setTable = grow(this.#setTable);
    return made;
  }

  /** Interns a function. `values` must be normalised, and in the order of the domain's elements. */
  fcn(domain: SetValue, values: readonly Value[], hash: number = hashOfAll(domain.hash, values, 1)): FcnValue {
    const mask = this.#fcnTable.length - 1;
    let at = hash & mask;
    for (let found = this.#fcnTable[at]; found !== undefined; found = this.#fcnTable[at]) {
      if (found.hash === hash && found.domain === domain && sameElements(found.values, values)) return found;
      at = (at + 1) & mask;
    }
    // The domain is sorted and has no duplicates, so its two ends decide whether it is 1..n.
    const isTuple = values.length === 0 || (domain.elements[0] === 1 && domain.elements.at(-1) === values.length);
    const id = this.#byId.length;
    const made: FcnValue = { kind: "fcn", id, hash, domain, values, isTuple, shorter: undefined, longer: undefined };
    this.#byId.push(made);
    this.#fcnTable[at] = made;
    if (++this.#fcnCount * 2 > mask) this.#fcnTable = grow(this.#fcnTable);
    return made;
  }

  /** Returns the function with its value at index `at` replaced by `value`, which must be normalised. */
  replaced(fcn: FcnValue, at: number, value: Value): FcnValue {
    const old = fcn.values[at]!;
    if (value === old) return fcn;
    const values = fcn.values.slice();
    values[at] = value;
    return this.fcn(fcn.domain, values, (fcn.hash - hashAt(at, old) + hashAt(at, value)) | 0);
  }

  /** Returns the set with `value` added. The value must be normalised and new, and `at` must be its sorted position. */
  inserted(set: SetValue, at: number, value: Value): SetValue {
    return this.sortedSet(set.elements.toSpliced(at, 0, value), (set.hash + hashAt(0, value)) | 0);
  }

  /** The set 1..n. */
  range(n: number): SetValue {
    const known = this.#ranges[n];
    if (known !== undefined) return known;
    const before = n > 0 ? this.#ranges[n - 1] : undefined;
    return (this.#ranges[n] =
      before === undefined
        ? this.sortedSet(Array.from({ length: n }, (_, i) => i + 1))
        : this.inserted(before, n - 1, n));
  }

  /** Returns the interned tuple of the given values, and normalises them first. */
  tuple(values: readonly Value[]): FcnValue {
    return this.normalTuple(values.map((value) => this.normalise(value)));
  }

  /**
   * Returns the interned tuple of values that are already normalised. The array is retained, and must not be changed.
   */
  normalTuple(values: readonly Value[]): FcnValue {
    return this.fcn(this.range(values.length), values);
  }

  record(fields: Readonly<Record<string, Value>>): FcnValue {
    const pairs: (readonly [Value, Value])[] = [];
    for (const name of Object.keys(fields)) pairs.push([this.string(name), fields[name]!]);
    return this.fcnOf(pairs);
  }

  /** Builds a function from [argument, value] pairs. If an argument occurs twice, the first pair wins. */
  fcnOf(pairs: readonly (readonly [Value, Value])[]): FcnValue {
    const keys = pairs.map((pair) => this.normalise(pair[0]));
    const domain = this.set(keys);
    const values = new Array<Value>(domain.elements.length);
    for (let i = 0; i < pairs.length; i++) values[this.position(domain, keys[i]!)] ??= this.normalise(pairs[i]![1]);
    return this.fcn(domain, values);
  }

  /**
   * Returns the finite, interned form of a value. Infinite sets and functions, and operators, are returned unchanged.
   */
  normalise(value: Value): Value {
    if (typeof value !== "object") return value;
    switch (value.kind) {
      case "set":
      case "fcn":
      case "string":
      case "model":
      case "operator":
        return value;
      case "lazyFcn":
        return isEndless(value.domain) ? value : this.eager(value);
      default:
        return isEndless(value) ? value : enumerate(this, value);
    }
  }

  /** Evaluates a lazy function at every argument. */
  eager(value: LazyFcn): FcnValue {
    if (value.normal !== undefined) return value.normal;
    const reads = this.nextReads;
    const domain = enumerate(this, value.domain);
    const made = this.fcn(
      domain,
      domain.elements.map((argument) => this.normalise(this.apply(value, argument))),
    );
    if (this.nextReads === reads) value.normal = made;
    return made;
  }

  /** Function application. Throws if the argument is outside the domain or the value is not a function. */
  apply(fcn: Value, argument: Value): Value {
    if (typeof fcn === "object" && fcn.kind === "fcn") {
      if (fcn.isTuple && typeof argument === "number") {
        const value = fcn.values[argument - 1];
        if (value !== undefined) return value;
      }
      const at = this.position(fcn.domain, this.normalise(argument));
      if (at >= 0) return fcn.values[at]!;
      return fail(`the function ${showValue(fcn)} has no value at ${showValue(argument)}, which is outside its domain`);
    }
    if (typeof fcn !== "object" || fcn.kind !== "lazyFcn")
      return fail(`${showValue(fcn)} is not a function, so it cannot be applied`);
    const key = this.normalise(argument);
    if (fcn.memo === undefined) return fcn.compute(fcn, key);
    const known = fcn.memo.get(key);
    if (known !== undefined) return known;
    const reads = this.nextReads;
    const value = fcn.compute(fcn, key);
    if (this.nextReads === reads) fcn.memo.set(key, value);
    return value;
  }

  /** Returns the index of a normalised value among a set's elements, or -1. */
  position(set: SetValue, value: Value): number {
    const { elements } = set;
    if (typeof value === "number" && value > 0 && value <= elements.length && elements[value - 1] === value)
      return value - 1;
    if (elements.length <= SCAN_MAX) return elements.indexOf(value);
    if (set.positions === undefined) {
      if (set.scans!++ < SCANS_BEFORE_INDEX) return elements.indexOf(value);
      set.positions = new Map();
      for (let i = 0; i < elements.length; i++) set.positions.set(elements[i]!, i);
    }
    return set.positions.get(value) ?? -1;
  }

  /**
   * Implements TLA+ equality. Comparing values of different kinds throws, except that a model value is simply unequal
   * to other values. The same applies inside functions with the same domain and sets of the same size: as in TLC, the
   * first difference decides.
   */
  equal(a: Value, b: Value): boolean {
    if (a === b) return true;
    if (typeof a === "number" && typeof b === "number") return false;
    if (typeof a === "object" && typeof b === "object" && a.kind === "string" && b.kind === "string") return false;
    const left = this.normalise(a);
    const right = this.normalise(b);
    if (left === right) return true;
    const leftKind = kindOf(left);
    const rightKind = kindOf(right);
    if (leftKind === rightKind) {
      if (isEndless(left) || isEndless(right)) {
        return fail(
          `${showValue(left)} and ${showValue(right)} cannot be compared: infinite sets cannot be enumerated`,
        );
      }
      return this.#differ(left, right);
    }
    if (leftKind === "model" || rightKind === "model") return differAsModels(left, right);
    return fail(
      `${describeKind(leftKind)} ${showValue(left)} cannot be compared with ${describeKind(rightKind)} ${showValue(right)}`,
    );
  }

  /**
   * Returns false for two unequal, normalised values of the same kind, or throws if their first differing parts are
   * incomparable.
   */
  #differ(left: Value, right: Value): false {
    if (typeof left !== "object" || typeof right !== "object") return false;
    if (left.kind === "set" && right.kind === "set") return this.#differInLists(left.elements, right.elements);
    if (left.kind === "fcn" && right.kind === "fcn" && left.domain === right.domain)
      return this.#differInLists(left.values, right.values);
    return differAsModels(left, right);
  }

  #differInLists(a: readonly Value[], b: readonly Value[]): false {
    if (a.length !== b.length) return false;
    const at = a.findIndex((value, i) => value !== b[i]);
    if (at >= 0) this.equal(a[at]!, b[at]!);
    return false;
  }

  /** Compares two normalised values for sorting: negative, zero or positive. Throws if they are incomparable. */
  compare(a: Value, b: Value): number {
    if (a === b) return 0;
    if (typeof a === "number" && typeof b === "number") return a - b;
    const kind = kindOf(a);
    const other = kindOf(b);
    if (kind !== other) {
      this.equal(a, b);
      return ranks[kind]! - ranks[other]!;
    }
    if (typeof a === "boolean") return a ? 1 : -1;
    const left = a as Thing;
    const right = b as Thing;
    if (left.kind === "set" && right.kind === "set") return this.#compareLists(left.elements, right.elements);
    if (left.kind === "fcn" && right.kind === "fcn") {
      return left.domain === right.domain
        ? this.#compareLists(left.values, right.values)
        : this.compare(left.domain, right.domain);
    }
    if (kind === "model") differAsModels(left, right);
    if (left.id === undefined || right.id === undefined) return fail(`${showValue(a)} cannot be an element of a set`);
    return left.id - right.id;
  }

  #compareLists(a: readonly Value[], b: readonly Value[]): number {
    if (a.length !== b.length) return a.length - b.length;
    for (let i = 0; i < a.length; i++) {
      if (a[i] === b[i]) continue;
      const order = this.compare(a[i]!, b[i]!);
      if (order !== 0) return order;
    }
    return 0;
  }

  /** Encodes a normalised value as a 32-bit integer. Equal codes mean equal values. States are stored as such codes. */
  encode(value: Value): number {
    if (typeof value === "number") {
      if (value < SMALL && value >= -SMALL) return value - SMALL - 1;
      let id = this.#bigNumbers.get(value);
      if (id === undefined) {
        id = this.#byId.length;
        this.#byId.push(value);
        this.#bigNumbers.set(value, id);
      }
      return id;
    }
    if (typeof value === "boolean") return value ? CODE_OF_TRUE : CODE_OF_FALSE;
    const id = (value as Thing).id;
    if (id === undefined) return fail(`${showValue(value)} cannot be part of a state: it is infinite or an operator`);
    return id;
  }

  decode(code: number): Value {
    return code < 0 ? code + SMALL + 1 : this.#byId[code]!;
  }

  /** Creates an operator value, which can be passed to a native higher-order operator. */
  operator(name: string, arity: number, apply: (args: readonly Value[]) => Value): OperatorValue {
    return { kind: "operator", name, arity, apply };
  }
}

/**
 * Returns false for two unequal values, or throws if model value types forbid the comparison. A typed model value
 * (`a_1` has type a) can be compared only with model values of the same type or of no type.
 */
function differAsModels(left: Value, right: Value): false {
  const one = modelType(left);
  const other = modelType(right);
  if (one === other || one === "" || other === "") return false;
  return fail(
    `${showValue(left)} cannot be compared with ${showValue(right)}: they are of different types (a_1 is of type a)`,
  );
}

/** The type of a model value; empty for one without a type, and undefined for what is not a model value. */
function modelType(value: Value): string | undefined {
  if (typeof value !== "object" || value.kind !== "model") return undefined;
  return value.text.length > 2 && value.text[1] === "_" ? value.text[0]! : "";
}

function describeKind(kind: string): string {
  return (
    { number: "the number", string: "the string", boolean: "the boolean", fcn: "the function", set: "the set" }[kind] ??
    `the ${kind}`
  );
}

function sameElements(a: readonly Value[], b: readonly Value[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

function grow<T extends { readonly hash: number }>(table: readonly (T | undefined)[]): (T | undefined)[] {
  const bigger = new Array<T | undefined>(table.length * 2);
  const mask = bigger.length - 1;
  for (const entry of table) {
    if (entry === undefined) continue;
    let at = entry.hash & mask;
    while (bigger[at] !== undefined) at = (at + 1) & mask;
    bigger[at] = entry;
  }
  return bigger;
}
