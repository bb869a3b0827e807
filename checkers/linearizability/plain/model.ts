/**
 * Defines plain models, which users write: an initial state, and one ordinary function for each operation
 * (docs/simulation/models.md).
 */
import { CheckUsageError } from "../../checker.ts";
import { type Operation, type PlainJson, show } from "../../history.ts";

// biome-ignore lint/suspicious/noExplicitAny: the functions of a guest or of a recorded history have no types.
export type Untyped = any;
export type UntypedFunctions = { readonly [name: string]: (...args: Untyped[]) => Untyped };
export type ArgumentsOf<F> = F extends (...args: infer Args) => unknown ? Args : never;
export type ResultOf<F> = F extends (...args: never) => infer Result ? Exclude<Awaited<Result>, "refused"> : never;

/** A point in time that is known only within bounds. `this.after` creates one, and a model's state may store it. */
export type Deadline = readonly [earliestUs: number, latestUs: number];

/** The helpers that a model's functions can call on `this`. */
export type ModelContext = {
  /** Makes a nondeterministic choice. The checker tries both false and true, so the system may behave in either way. */
  maybe(): boolean;
  /** Returns the deadline that is `delayUs` microseconds after the call takes effect. */
  after(delayUs: number): Deadline;
  /**
   * True if the call takes effect after a deadline, or after a wall-clock time in microseconds since 1970. If the
   * call's duration or clock skew allows both outcomes, the checker tries both.
   */
  hasPassed(deadline: Deadline | number): boolean;
};

/** The members of a model that are not operations. */
export type ModelBase<State> = {
  /** Returns the initial state: an object, array, Map or Set, which may be nested. */
  readonly initial: () => State;
  /** Runs before each call, to apply changes that happen without a call, such as expiry. */
  readonly meanwhile?: (this: ModelContext, state: NoInfer<State>) => void;
  /**
   * Receives `{ f, args, result }` of a call, and returns its key. Each key is checked separately, with its own state.
   */
  readonly keyOf?: (call: Untyped) => Untyped;
  /**
   * Handles each call that has no function of its own, and receives its single argument. It has the same form as the
   * `apply` of `startReplica`.
   */
  readonly apply?: (this: ModelContext, state: NoInfer<State>, ...command: Untyped[]) => Untyped;
};

/**
 * Specifies how a system behaves when calls execute one at a time. Each function receives the state and the call's
 * arguments, changes the state in place, and returns the expected result. If it cannot predict the result, it returns a
 * predicate instead, which receives the actual result, may also change the state, and returns false to reject it.
 */
export type PlainModel<State = Untyped, Functions = UntypedFunctions> = ModelBase<State> & {
  readonly [Name in keyof Functions]?: (
    this: ModelContext,
    state: NoInfer<State>,
    ...args: ArgumentsOf<Functions[Name]>
  ) => Expected<ResultOf<Functions[Name]>>;
};

/**
 * What a model's function may return: the expected result, or a predicate of the actual one. If the result is untyped,
 * any value is allowed.
 */
type Expected<Result> = ((result: Result) => unknown) | (unknown extends Result ? Anything : AsJson<Result> | Nothing);

// biome-ignore lint/suspicious/noConfusingVoidType: a function without a return statement expects no result.
type Nothing = null | undefined | void;
type Anything = NonNullable<unknown> | Nothing;

/**
 * The values whose JSON can equal that of a T: a Map can replace an object, a Set a list, and undefined null. Literal
 * types are widened, because the compiler widens those of a separately declared model.
 */
type AsJson<T> = JsonForms<T> | IfGeneric<T>;

/**
 * Allows any value if T is an unresolved type parameter, and adds nothing to a known type. The compiler accepts no
 * value for `JsonForms` of a type parameter, but it replaces an unresolved index, as here, by its bound.
 */
type IfGeneric<T> = { generic: Anything }[[T] extends [never] ? "generic" : never];

type JsonForms<T> = unknown extends T
  ? unknown
  : T extends Nothing
    ? Nothing
    : T extends string | bigint | { toJSON(): string }
      ? string | bigint | { toJSON(): string }
      : T extends number | boolean
        ? T extends number
          ? number
          : boolean
        : T extends ReadonlyMap<unknown, infer Value>
          ? AsMap<Value> | { readonly [name: string]: AsJson<Value> | Nothing }
          : T extends Iterable<infer Item>
            ? object & Iterable<AsJson<Item> | Nothing>
            : T extends { toJSON(): infer Json }
              ? T | AsJson<Json>
              : AsObject<T> | AsMap<T[keyof T]>;

type AsMap<Value> = ReadonlyMap<unknown, AsJson<Value> | Nothing>;

/**
 * An object with T's fields in any JSON-equivalent form. Each field is optional, because a type such as that of
 * `Object.fromEntries` does not name its fields.
 */
type AsObject<T> = object & { readonly then?: never } & { readonly [Name in keyof T]?: AsJson<T[Name]> | Nothing };

/**
 * Reports a mistake in the user's model, rather than in the system under test. `part` names the model's function. If
 * that function threw, `cause` is its error.
 */
export class ModelError extends CheckUsageError {
  readonly part: string;
  readonly what: string | null;
  constructor(part: string, what: string | null, cause?: unknown) {
    super(what === null ? `${part} threw ${cause}` : `${part}: ${what}`);
    this.part = part;
    this.what = what;
    this.cause = cause;
  }
}

const RESERVED = ["initial", "meanwhile", "keyOf"];

/** Returns the reason why `given` is not a valid model of the operations `names`, or null if it is valid. */
export function problemWithModel(given: unknown, names: readonly string[] = []): string | null {
  const model: { readonly [name: string]: unknown } = Object(given);
  const has = (name: string): boolean => typeof model[name] === "function";
  if (!has("initial")) return "initial must be a function that returns the first state, as in initial: () => [].";
  const wrong = RESERVED.find((name) => model[name] !== undefined && !has(name));
  if (wrong !== undefined) return `${wrong} must be a function.`;
  const reserved = names.find((name) => RESERVED.includes(name));
  if (reserved !== undefined) return `the name "${reserved}" is reserved in a model. Rename the operation.`;
  const missing = names.find((name) => !has(name) && !has("apply"));
  if (missing === undefined) return null;
  return `the function ${missing}(state, …) is missing. It has ${Object.keys(model).filter(has).join(", ")}.`;
}

/**
 * Converts a history's value to a list of arguments: null means none, a list means its items, and any other value is
 * the only argument.
 */
export function argumentsIn(value: PlainJson): readonly PlainJson[] {
  return Array.isArray(value) ? value : value === null ? [] : [value];
}

/** Converts a list of arguments to the value that a history records. It is the inverse of `argumentsIn`. */
export function valueOfArguments(args: readonly PlainJson[]): PlainJson {
  return args.length > 1 || args[0] === null || Array.isArray(args[0]) ? args : (args[0] ?? null);
}

export function describeCall({ f, input }: Pick<Operation, "f" | "input">): string {
  return `${f}(${argumentsIn(input).map(show).join(", ")})`;
}

/** Runs a function of the model that must never throw, such as `initial`, and wraps any error in a ModelError. */
export function calling<T>(part: string, task: () => T): T {
  try {
    return task();
  } catch (error) {
    throw new ModelError(part, null, error);
  }
}
