/** Turns a plain model, which changes its state in place, into a Model of the search, and charges what that costs. */
import type { Meter } from "../../budget.ts";
import { type Operation, type PlainJson, show } from "../../history.ts";
import { isSameValue } from "../../values.ts";
import type { Measured } from "../guided.ts";
import { copyOf, distanceOf, jsonOf, type State, stateOf, tagOf, walk } from "./data.ts";
import { guesser } from "./guesses.ts";
import { argumentsIn, describeCall, type ModelContext, ModelError, type PlainModel } from "./model.ts";

/** The wall-clock time at which the history's times begin, and how far a host's clock may be from the true one. */
export type Clocks = { readonly epochUs: number; readonly skewUs: number };

/** One way in which a call can go. `next` is absent if the model threw, or disagrees with the call's result. */
export type Branch = { readonly next?: State; readonly expected?: PlainJson; readonly thrown?: ModelError };

/** The model has used more of a call than its arguments and result, so the search must not take equal calls for one. */
export class CallsDiffer extends Error {}

/** A step of the budget stands for about a microsecond. */
const COST = { call: 8, bytesPerStep: 128 };
/** Twice what a simulated clock drifts at most. */
const DRIFT = 0.0004;

export class Steps {
  readonly model: Measured<State>;
  /** The calls without an answer whose results the model could not predict. */
  readonly guesses: Map<Operation, readonly PlainJson[]> = new Map();
  /** The first error of each call for which the model has never returned. Others come from orders that did not happen. */
  readonly errors: Map<Operation, ModelError | null> = new Map();
  readonly #plain: PlainModel;
  readonly #operations: readonly Operation[];
  readonly #clocks: Clocks;
  readonly #isEcho: (operation: Operation) => boolean;
  #guess: ReturnType<typeof guesser> | undefined;
  #areCallsDistinct = false;

  /** `isEcho` is true for a completion that only repeats the argument. */
  constructor(plain: PlainModel, operations: readonly Operation[], clocks: Clocks, isEcho: (op: Operation) => boolean) {
    this.#plain = plain;
    this.#operations = operations;
    this.#clocks = clocks;
    this.#isEcho = isEcho;
    const value = calling("model.initial()", () => plain.initial());
    if (typeof value !== "object" || value === null)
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

  /** Runs the model once for each combination of the choices that it makes. */
  #branches(state: State, operation: Operation, meter: Meter): Branch[] {
    const branches: Branch[] = [];
    const choices: { taken: number; readonly count: number }[] = [];
    do {
      let depth = 0;
      const choose = (count: number): number => (choices[depth++] ??= { taken: 0, count }).taken;
      meter.spend(COST.call + Math.floor(state.bytes / COST.bytesPerStep));
      const branch = this.#run(state, operation, choose, meter);
      if (branch.thrown === undefined || !this.errors.has(operation)) this.errors.set(operation, branch.thrown ?? null);
      branches.push(branch);
      while (choices.length > 0 && ++choices.at(-1)!.taken === choices.at(-1)!.count) choices.pop();
    } while (choices.length > 0);
    return branches;
  }

  /** For evidence, after the search. */
  firstBranch(state: State, operation: Operation, meter: Meter): Branch {
    this.#areCallsDistinct = true;
    return this.#run(state, operation, () => 0, meter);
  }

  #run(state: State, operation: Operation, choose: (count: number) => number, meter: Meter): Branch {
    const { f, input, output, isPending } = operation;
    const [plain, value, args] = [this.#plain, copyOf(state.value), copyOf(argumentsIn(input))];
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
        thrown = this.errors.get(operation) ?? new ModelError(part(), null, error);
        meter.spend(8 * COST.call);
        return undefined;
      }
    };
    const returned = attempt(() => {
      plain.meanwhile?.call(context, value);
      return (plain[f] ?? plain.apply!).call(context, value, ...args);
    });
    if (tagOf(returned) === "Promise") {
      (returned as Promise<unknown>).catch(() => {});
      throw new ModelError(part(), "expected a synchronous result, found a promise.");
    }
    const expected = typeof returned === "function" ? undefined : jsonOf(returned);
    let isLegal = isPending;
    if (typeof returned === "function") {
      const results = isPending ? this.#guessesFor(operation, meter) : [output];
      isLegal = attempt(() => returned(copyOf(results[choose(results.length)]))) !== false;
    } else if (!isPending) {
      walk(expected!, () => meter.spend(1));
      isLegal = isSameValue(expected!, output) || ((expected ?? true) === true && this.#isEcho(operation));
    }
    if (thrown !== undefined) return { thrown };
    const next = isLegal && stateOf(value);
    if (next && next.bytes > state.bytes) meter.spend(Math.floor((next.bytes - state.bytes) / COST.bytesPerStep));
    return { ...(next && { next }), ...(expected !== undefined && { expected }) };
  }

  #contextOf({ callUs, returnUs, isPending }: Operation, choose: (count: number) => number): ModelContext {
    const { epochUs, skewUs } = this.#clocks;
    // The call takes effect at one moment, and each answer of hasPassed narrows these bounds on it.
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
    if (!this.guesses.has(operation)) this.guesses.set(operation, this.#guess(operation, meter));
    return this.guesses.get(operation)!;
  }

  #distinguishCalls(): void {
    if (this.#areCallsDistinct) return;
    this.#areCallsDistinct = true;
    throw new CallsDiffer();
  }
}

/** Calls a function of the model whose error is a mistake in any order of the calls. */
export function calling<T>(part: string, task: () => T): T {
  try {
    return task();
  } catch (error) {
    throw new ModelError(part, null, error);
  }
}
