/**
 * Interns the states of a model, and caches its transitions.
 *
 * The search represents states and operations as small integers. Equal states share a number, and interchangeable
 * operations (same function, argument and result) share a class. The model is called once for each pair (state, class).
 * The cache has dense rows if there are few classes, and is otherwise a hash map, so an unbounded state space costs
 * only what is visited.
 */
import type { Meter } from "../budget.ts";
import type { Operation } from "../history.ts";
import type { Model } from "./model.ts";

/** The result of a step if the operation is illegal in the state. Results of 0 and above are state numbers. */
export const ILLEGAL = -1;
const NOT_COMPUTED = -2;
/** Step results at or below this value denote several possible next states, as the list number FIRST_LIST - code. */
export const FIRST_LIST = -3;

const DENSE_CLASSES_MAX = 512;
/** The estimated memory of one interned state, in bytes, which is charged to the budget. */
const STATE_BYTES = 120;

export class StateTable<S> {
  readonly #model: Model<S>;
  readonly #classes: readonly Operation[];
  readonly #meter: Meter;
  readonly #states: S[] = [];
  readonly #byHash = new Map<string | number, number[]>();
  readonly #isDense: boolean;
  readonly #rows: (Int32Array | undefined)[] = [];
  readonly #sparse = new Map<number, number>();
  readonly #lists: (readonly number[])[] = [];

  constructor(model: Model<S>, classes: readonly Operation[], meter: Meter) {
    this.#model = model;
    this.#classes = classes;
    this.#meter = meter;
    this.#isDense = classes.length <= DENSE_CLASSES_MAX && model.bytesOf === undefined;
    this.intern(model.init);
  }

  get size(): number {
    return this.#states.length;
  }

  stateOf(id: number): S {
    return this.#states[id]!; // defined, as ids come from intern()
  }

  intern(state: S): number {
    const hash = this.#model.hash(state);
    const bucket = this.#byHash.get(hash);
    const equal = this.#model.equal;
    if (bucket !== undefined) {
      if (equal === undefined) return bucket[0]!; // a bucket is never empty
      for (const id of bucket) if (equal(this.#states[id]!, state)) return id;
    }
    this.#meter.hold(STATE_BYTES + (this.#model.bytesOf?.(state) ?? 0));
    const id = this.#states.length;
    this.#states.push(state);
    if (bucket === undefined) this.#byHash.set(hash, [id]);
    else bucket.push(id);
    return id;
  }

  /**
   * Applies a class of operations to a state. Returns the next state, ILLEGAL, or a code that `list` resolves to
   * several states.
   */
  step(state: number, operationClass: number): number {
    if (this.#isDense) {
      const row = this.#rows[state] ?? this.#newRow(state);
      const known = row[operationClass]!; // defined, as the row covers every class
      if (known !== NOT_COMPUTED) return known;
      return (row[operationClass] = this.#compute(state, operationClass));
    }
    const key = state * this.#classes.length + operationClass;
    const known = this.#sparse.get(key);
    if (known !== undefined) return known;
    this.#meter.hold(40);
    const code = this.#compute(state, operationClass);
    this.#sparse.set(key, code);
    return code;
  }

  /** Returns the possible states after applying a class of operations to a state; none if it is illegal. */
  after(state: number, operationClass: number): readonly number[] {
    const code = this.step(state, operationClass);
    return code === ILLEGAL ? [] : code >= 0 ? [code] : this.list(code);
  }

  list(code: number): readonly number[] {
    return this.#lists[FIRST_LIST - code]!; // defined, as codes come from step()
  }

  #newRow(state: number): Int32Array {
    this.#meter.hold(this.#classes.length * 4);
    const row = new Int32Array(this.#classes.length).fill(NOT_COMPUTED);
    this.#rows[state] = row;
    return row;
  }

  #compute(state: number, operationClass: number): number {
    this.#meter.spend(1);
    const next = this.#model.step(this.#states[state]!, this.#classes[operationClass]!, this.#meter);
    if (next.length === 0) return ILLEGAL;
    if (next.length === 1) return this.intern(next[0]!);
    const ids = [...new Set(next.map((one) => this.intern(one)))];
    if (ids.length === 1) return ids[0]!;
    this.#lists.push(ids);
    return FIRST_LIST - (this.#lists.length - 1);
  }
}
