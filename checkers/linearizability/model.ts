/**
 * Defines sequential models, which specify how an object behaves when operations execute one at a time.
 *
 * A model is a plain object of functions, and its states are immutable values. `step` returns every state that an
 * operation may produce: none if the operation is illegal, and several if the model is nondeterministic. A pending
 * operation has no output, so `step` returns the states of all its possible outcomes.
 *
 * `isPure`, `isBlind` and `elementOf` are optional guarantees that let the search skip work. A model without them is
 * still checked correctly. model-traits.long.test.ts tests these guarantees for the built-in models.
 */
import type { Meter } from "../budget.ts";
import type { Operation, PlainJson } from "../history.ts";

/** A violation of linearizability that a few operations show, such as a stale read. */
export type Anomaly = {
  readonly name: string;
  /** A description of the anomaly: one sentence, without the final period. */
  readonly text: string;
  /** The operations that `text` mentions. The first is the one with the wrong result. */
  readonly operations: readonly Operation[];
  /** The actual and the expected value, if `text` shows them truncated. */
  readonly values?: { readonly actual: PlainJson; readonly expected: PlainJson };
};

export type Model<S> = {
  readonly name: string;
  readonly init: S;
  /** The operation names (`f`) that the model accepts. */
  readonly functions: readonly string[];
  /** Describes what was expected if the argument or result has the wrong shape; otherwise undefined. */
  problemWith?(operation: Operation): string | undefined;
  /**
   * Returns the possible states after the operation; none if it is illegal. Must be a pure function. An expensive step
   * should call `meter.spend`.
   */
  step(state: S, operation: Operation, meter: Meter): readonly S[];
  /** Returns a hash of the state. Equal states must have equal hashes. */
  hash(state: S): string | number;
  /** Compares states. By default, states with equal hashes are equal. */
  equal?(left: S, right: S): boolean;
  /** Estimates a state's memory in bytes, for the budget. Useful if the model has many large states. */
  bytesOf?(state: S): number;
  /**
   * Returns a name shared by operations that are interchangeable in `step`. By default, those with the same function,
   * key, argument and result are.
   */
  classOf?(operation: Operation): string | undefined;
  /**
   * Returns an operation's key. Each key is checked separately. Without this method, the whole history is checked as
   * one object.
   */
  keyOf?(operation: Operation): string;
  describe(operation: Operation): string;
  describeState(state: S): string;
  /**
   * Identifies a named anomaly, such as a stale read, in the operations of one key. `proof` is the subset that shows
   * that they are not linearizable.
   */
  anomalyIn?(operations: readonly Operation[], proof: readonly Operation[]): Anomaly | undefined;
  /** Maximum number of steps for minimizing a counterexample. Set it lower if the model's steps are expensive. */
  readonly shrinkStepsMax?: number;

  /** True only if the operation never changes the state: in every state it is illegal or a no-op. */
  isPure?(operation: Operation): boolean;
  /** True only if the operation is legal in every state and its outcome does not depend on the previous state. */
  isBlind?(operation: Operation): boolean;
  /**
   * Returns the element, such as a queued value, that an operation concerns, if any. Deleting all operations of one
   * element from a legal sequence must leave it legal. Used to minimize a counterexample without creating a new
   * violation.
   */
  elementOf?(operation: Operation): string | undefined;
};
