/** A model as users write it: a first state, and one ordinary function for each operation (docs/simulation/models.md). */
import { CheckUsageError } from "../../checker.ts";
import { type Operation, type PlainJson, show } from "../../history.ts";

// biome-ignore lint/suspicious/noExplicitAny: the functions of a guest or of a recorded history have no types.
export type Untyped = any;
export type UntypedFunctions = { readonly [name: string]: (...args: Untyped[]) => Untyped };
export type ArgumentsOf<F> = F extends (...args: infer Args) => unknown ? Args : never;
export type ResultOf<F> = F extends (...args: never) => infer Result ? Exclude<Awaited<Result>, "refused"> : never;

/** A moment that is known only within bounds. `this.after` makes one, and a model's state may hold it. */
export type Deadline = readonly [earliestUs: number, latestUs: number];

/** What `this` offers in the functions of a model. */
export type ModelContext = {
  /** The checker tries both false and true, so the system may behave in either way. */
  maybe(): boolean;
  /** The moment that lies this long after the call takes effect. */
  after(delayUs: number): Deadline;
  /**
   * Whether the call takes effect after a deadline, or after a wall-clock time in microseconds since 1970. If the
   * call's duration or the difference between clocks leaves that open, the checker tries both.
   */
  hasPassed(deadline: Deadline | number): boolean;
};

/** The members of a model that are not operations. */
export type ModelBase<State> = {
  /** Returns the first state: an object, array, Map or Set, which may contain more of them. */
  readonly initial: () => State;
  /** Runs before each call, and makes the changes that happen by themselves, such as expiry. */
  readonly meanwhile?: (this: ModelContext, state: NoInfer<State>) => void;
  /** Gets `{ f, args, result }` of a call, and returns its key. Each key is checked alone, with a state of its own. */
  readonly keyOf?: (call: Untyped) => Untyped;
  /** As in `startReplica`. It gets the only argument of each call that has no function of its own. */
  readonly apply?: (this: ModelContext, state: NoInfer<State>, ...command: Untyped[]) => Untyped;
};

/**
 * What a system does when calls come one at a time. Each function gets the state and the call's arguments, changes the
 * state in place, and returns the expected result. If it cannot predict that, it returns a function, which gets the
 * actual result, may change the state too, and returns false to reject it.
 */
export type PlainModel<State = Untyped, Functions = UntypedFunctions> = ModelBase<State> & {
  readonly [Name in keyof Functions]?: (
    this: ModelContext,
    state: NoInfer<State>,
    ...args: ArgumentsOf<Functions[Name]>
  ) => Expected<ResultOf<Functions[Name]>>;
};

/** The result itself, or a predicate of it. An untyped participant allows any result. */
type Expected<Result> = ((result: Result) => unknown) | (unknown extends Result ? Anything : AsJson<Result> | Nothing);

// biome-ignore lint/suspicious/noConfusingVoidType: a function without a return statement expects no result.
type Nothing = null | undefined | void;
type Anything = NonNullable<unknown> | Nothing;

/**
 * The values whose JSON can equal that of a T: a Map can stand for an object, a Set for a list, and undefined for null.
 * Literal types are widened, as the compiler widens those of a model that is declared alone.
 */
type AsJson<T> = JsonForms<T> | IfGeneric<T>;

/**
 * Nothing is assignable to the forms of a type parameter, because the compiler cannot resolve them. It replaces an
 * unresolved index by its bound, so this allows anything for a type parameter, and adds nothing to a known type.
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

/** Each field is optional, because a type such as that of `Object.fromEntries` does not say which ones it has. */
type AsObject<T> = object & { readonly then?: never } & { readonly [Name in keyof T]?: AsJson<T[Name]> | Nothing };

/** A mistake in a model, and no verdict about the system. If the model threw in the call `part`, `cause` has the error. */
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

/** What keeps this value from being a model of these operations, or null. */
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

/** A history has null for no argument, and a list for several. Any other value is the only argument. */
export function argumentsIn(value: PlainJson): readonly PlainJson[] {
  return Array.isArray(value) ? value : value === null ? [] : [value];
}

/** The inverse of `argumentsIn`. */
export function valueOfArguments(args: readonly PlainJson[]): PlainJson {
  return args.length > 1 || args[0] === null || Array.isArray(args[0]) ? args : (args[0] ?? null);
}

export function describeCall({ f, input }: Pick<Operation, "f" | "input">): string {
  return `${f}(${argumentsIn(input).map(show).join(", ")})`;
}

/** Calls a function of the model whose error is a mistake in any order of the calls. */
export function calling<T>(part: string, task: () => T): T {
  try {
    return task();
  } catch (error) {
    throw new ModelError(part, null, error);
  }
}
