/**
 * Adapts a plain model, which mutates its state, to the Model interface of the search, and charges its work to the
 * budget.
 */
import { describeLoss, type Loss } from "../../../sim/plain-data.ts";
import type { Meter } from "../../budget.ts";
import { type Operation, type PlainJson, show } from "../../history.ts";
import { isSameValue } from "../../values.ts";
import type { Measured } from "../guided.ts";
import { copyOf, distanceOf, refuse, type State, stateOf, tagOf, walk } from "./data.ts";
import { guesser } from "./guesses.ts";
import { argumentsIn, calling, describeCall, type ModelContext, ModelError, type PlainModel } from "./model.ts";
import type { Echoes } from "./recorded.ts";
import { isSameInAnyOrder, jsonOf } from "./results.ts";

/** The wall-clock time at which the history's times begin, and how far a host's clock may be from the true one. */
export type Clocks = {
  readonly epochUs: number;
  readonly skewUs: number;
  /**
   * The clock steps that may explain a result. Each adds its size to the skew from `atUs` on. That lasts beyond its
   * end, because a program may have removed an entry or set a timer by the wrong time.
   */
  readonly steps?: readonly { readonly atUs: number; readonly byUs: number }[] | undefined;
};

export type StepOptions = Clocks & {
  readonly echoes: Echoes;
  /** True if a pending call with this result would belong to the key that is being checked. */
  readonly fits: (pending: Operation, result: PlainJson) => boolean;
};

/**
 * One possible outcome of running a call in the model. `next`, the new state, is absent if the model threw or rejected
 * the call's result.
 */
export type Branch = {
  readonly next?: State;
  readonly expected?: PlainJson;
  /** What the model's predicate returned. */
  readonly answer?: unknown;
  readonly thrown?: ModelError;
};

/**
 * Thrown to restart the search when the model first depends on more than a call's arguments and result, such as its
 * time. Calls that look equal are then no longer interchangeable.
 */
export class CallsDiffer extends Error {}

/**
 * The budget steps charged per call of the model, and the bytes of state that cost one more step. A step is about a
 * microsecond.
 */
const COST = { call: 8, bytesPerStep: 128 };
/** The relative clock drift allowed for: twice the maximum drift of a simulated clock. */
const DRIFT = 0.0004;
/**
 * Matches the errors that V8 or compiled TypeScript throws when a private member is used on a copy that its class did
 * not construct.
 */
const NOT_CONSTRUCTED = /\bprivate (member|field|method)|Receiver must be an instance of class/;
/** Maximum number of states kept in `samples`. */
const SAMPLES_MAX = 32;

export class Steps {
  readonly model: Measured<State>;
  /** The guessed results of each pending call whose result the model could not predict. */
  readonly guesses: Map<Operation, readonly PlainJson[]> = new Map();
  /**
   * The model's first error for each call, or null once the model has returned normally for it. In that case its errors
   * are blamed on orders that did not happen.
   */
  readonly errors: Map<Operation, ModelError | null> = new Map();
  /**
   * Examples, by function, of calls whose predicate returned a falsy value other than false, each with the largest
   * state in which it did. Used for warnings.
   */
  readonly falsyAnswers: Map<string, { readonly state: State; readonly operation: Operation; answer: unknown }> =
    new Map();
  /** A sample of the states that the search reached, taken at growing intervals. */
  readonly samples: State[] = [];
  readonly #plain: PlainModel;
  readonly #operations: readonly Operation[];
  readonly #options: StepOptions;
  #guess: ReturnType<typeof guesser> | undefined;
  #areCallsDistinct = false;
  #runs = 0;

  /** `operations` are the calls whose values are used to guess the results of pending calls. */
  constructor(plain: PlainModel, operations: readonly Operation[], options: StepOptions) {
    this.#plain = plain;
    this.#operations = operations;
    this.#options = options;
    const value = calling("model.initial()", () => plain.initial());
    // Null is accepted, for a model of functions that need no state.
    if (typeof value !== "object")
      throw new ModelError("model.initial()", `expected an object that calls can change, found ${show(value)}.`);
    this.model = {
      name: "model",
      init: stateOf(value),
      functions: Object.keys(plain),
      step: (state, operation, meter) => this.#branches(state, operation, meter).flatMap(({ next }) => next ?? []),
      distance: (state, operation, meter) =>
        distanceOf(this.#branches(state, operation, meter)[0]!.expected ?? null, operation.output),
      hash: ({ fingerprint }) => fingerprint,
      bytesOf: ({ bytes }) => bytes,
      classOf: ({ id }) => (this.#areCallsDistinct ? `${id}` : undefined),
      describe: describeCall,
      describeState: (state) => show(jsonOf(state.value)),
    };
  }

  /** Runs a call in the model once for each combination of its nondeterministic choices, and returns the outcomes. */
  #branches(state: State, operation: Operation, meter: Meter): Branch[] {
    const branches: Branch[] = [];
    if (this.#runs++ >= this.samples.length * this.samples.length && this.samples.length < SAMPLES_MAX)
      this.samples.push(state);
    const choices: { taken: number; readonly count: number }[] = [];
    do {
      let depth = 0;
      const choose = (count: number): number => (choices[depth++] ??= { taken: 0, count }).taken;
      meter.spend(COST.call + Math.floor(state.bytes / COST.bytesPerStep));
      const branch = this.#run(state, operation, choose, meter);
      if (branch.thrown === undefined || !this.errors.has(operation)) this.errors.set(operation, branch.thrown ?? null);
      if ("answer" in branch) this.#noteAnswer(state, operation, branch.answer);
      branches.push(branch);
      while (choices.length > 0 && ++choices.at(-1)!.taken === choices.at(-1)!.count) choices.pop();
    } while (choices.length > 0);
    return branches;
  }

  #noteAnswer(state: State, operation: Operation, answer: unknown): void {
    if (answer || answer === false || operation.isPending) return;
    const key = `${operation.f} ${answer === operation.output}`;
    if (state.bytes > (this.falsyAnswers.get(key)?.state.bytes ?? 0))
      this.falsyAnswers.set(key, { state, operation, answer });
  }

  /**
   * Runs a call in the model with the first option of every choice. Used after the search, for evidence and warnings.
   */
  firstBranch(state: State, operation: Operation, meter: Meter): Branch {
    this.#areCallsDistinct = true;
    return this.#run(state, operation, () => 0, meter);
  }

  /** Like `firstBranch`, but returns the state after the call, even if the model rejects the call's result. */
  effectOf(state: State, operation: Operation, meter: Meter): State | undefined {
    this.#areCallsDistinct = true;
    return this.#run(state, operation, () => 0, meter, true).next;
  }

  #run(
    state: State,
    operation: Operation,
    choose: (count: number) => number,
    meter: Meter,
    isAnyLegal = false,
  ): Branch {
    const { f, input, output, isPending } = operation;
    const { echoes, fits } = this.#options;
    const plain = this.#plain;
    const value = copyOf(state.value, state.isIrregular);
    const args = copyOf(argumentsIn(input));
    const context: ModelContext = Object.assign(Object.create(plain), this.#contextOf(operation, choose));
    const part = (): string => `model.${describeCall(operation)}`;
    if (plain[f] === undefined && args.length !== 1)
      throw new ModelError(part(), "this function is missing, and apply takes only calls with one argument.");
    let thrown: ModelError | undefined;
    const attempt = (task: () => unknown): unknown => {
      try {
        return task();
      } catch (error) {
        if (error instanceof CallsDiffer) throw error;
        if (NOT_CONSTRUCTED.test(Object(error).message)) refusePrivate(state);
        thrown = this.errors.get(operation) ?? new ModelError(part(), null, error);
        meter.spend(8 * COST.call);
        return undefined;
      }
    };
    const returned = attempt(() => {
      plain.meanwhile?.call(context, value);
      return (plain[f] ?? plain.apply!).call(context, value, ...args);
    });
    requireSynchronous(returned, part);
    let found: Omit<Branch, "next"> = {};
    let isLegal = false;
    if (typeof returned === "function") {
      const results = isPending ? this.#guessesFor(operation, meter) : [output];
      if (results.length === 0) return {};
      found = { answer: attempt(() => returned(copyOf(results[choose(results.length)]))) };
      requireSynchronous(found.answer, () => `the function that ${part()} returned`);
      isLegal = found.answer !== false;
    } else if (thrown === undefined) {
      const expected = expectedOf(returned, part);
      found = { expected };
      if (!isPending) walk(expected, () => meter.spend(1));
      isLegal = isPending
        ? fits(operation, expected)
        : echoes.standsFor(operation, expected) ||
          isSameValue(expected, output) ||
          isSameInAnyOrder(returned, expected, output);
    }
    if (thrown !== undefined) return { thrown };
    if (!isLegal && !isAnyLegal) return found;
    const next = stateOf(value, state);
    if (next.bytes > state.bytes) meter.spend(Math.floor((next.bytes - state.bytes) / COST.bytesPerStep));
    return { next, ...found };
  }

  #contextOf({ callUs, returnUs, isPending }: Operation, choose: (count: number) => number): ModelContext {
    const { epochUs, steps = [] } = this.#options;
    const begun = steps.filter(({ atUs }) => isPending || atUs <= returnUs);
    const skewUs = begun.reduce((sum, { byUs }) => sum + Math.abs(byUs), this.#options.skewUs);
    // Bounds on the wall-clock time at which the call takes effect. Each result of `hasPassed` narrows them.
    let earliestUs = epochUs + Math.floor(callUs * (1 - DRIFT)) - skewUs;
    let latestUs = isPending ? Infinity : epochUs + Math.ceil(returnUs * (1 + DRIFT)) + skewUs;
    const requireTime = (name: string, us: unknown): void => {
      this.#distinguishCalls();
      if (callUs < 0) throw new TypeError(`${name}() needs a history with times.`);
      if (typeof us !== "number" || Number.isNaN(us))
        throw new TypeError(`${name}() got ${show(us)}, which is no time.`);
    };
    return {
      maybe: () => choose(2) === 1,
      after: (delayUs) => {
        requireTime("after", delayUs);
        return [earliestUs + delayUs, latestUs + delayUs];
      },
      hasPassed: (deadline) => {
        const [fromUs, untilUs] = Array.isArray(deadline) ? deadline : [deadline, deadline];
        requireTime("hasPassed", fromUs);
        const hasPassed = untilUs <= earliestUs || (fromUs < latestUs && choose(2) === 1);
        if (hasPassed) earliestUs = Math.max(earliestUs, fromUs);
        else latestUs = Math.min(latestUs, untilUs);
        return hasPassed;
      },
    };
  }

  #guessesFor(operation: Operation, meter: Meter): readonly PlainJson[] {
    this.#distinguishCalls();
    this.#guess ??= guesser(this.#operations);
    if (!this.guesses.has(operation)) {
      const fitting = this.#guess(operation, meter).filter((result) => this.#options.fits(operation, result));
      this.guesses.set(operation, fitting);
    }
    return this.guesses.get(operation)!;
  }

  #distinguishCalls(): void {
    if (this.#areCallsDistinct) return;
    this.#areCallsDistinct = true;
    throw new CallsDiffer();
  }
}

function requireSynchronous(returned: unknown, part: () => string): void {
  if (typeof returned !== "object" || tagOf(returned) !== "Promise") return;
  (returned as Promise<unknown>).catch(() => {});
  throw new ModelError(part(), "expected a synchronous result, found a promise.");
}

/**
 * Converts a model's result to JSON. Throws ModelError if it contains a promise, or an object whose JSON has none of
 * its data and so cannot be compared.
 */
function expectedOf(returned: unknown, part: () => string): PlainJson {
  const onLoss = (loss: Loss): void => {
    if (loss.kind === "all fields" || loss.name === "promise")
      throw new ModelError(part(), `its result holds ${describeLoss(loss)}. Return data that can be compared.`);
  };
  try {
    return jsonOf(returned, onLoss);
  } catch (error) {
    if (error instanceof RangeError) throw new ModelError(part(), "its result contains itself, or is too deep.");
    throw error instanceof ModelError ? error : new ModelError(part(), null, error);
  }
}

/**
 * Throws a ModelError that names the state's custom classes, if it has any. Called after a method has failed on a copy,
 * because copies lack private members.
 */
function refusePrivate({ value, isIrregular }: State): void {
  const copies = new Map<object, unknown>();
  copyOf(value, isIrregular, copies);
  const names = new Set([...copies.keys()].map((each) => each.constructor?.name ?? "Object"));
  const classes = [...names].filter((name) => !["Object", "Array", "Map", "Set", "Date"].includes(name));
  if (classes.length > 0) refuse(`an instance of ${classes.join(" or ")}, whose private members cannot be copied`);
}
