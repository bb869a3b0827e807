/**
 * Sequential models: what an object does when operations come one at a time.
 *
 * A model is a plain record of functions. States are immutable values. `step` returns every state that the operation
 * may leave behind: none means that it is illegal there, several that the model is nondeterministic. A pending
 * operation has no output, so any outcome is legal for it: a model returns the states of all outcomes.
 *
 * The traits at the end are promises that let a search skip work; a model that makes none is still checked
 * correctly. model-traits.long.test.ts tests the promises of every model here.
 */
import type { Meter } from "../budget.ts";
import type { Operation, PlainJson } from "../history.ts";

/** A violation of linearizability that a few operations show, such as a stale read. */
export type Anomaly = {
  readonly name: string;
  /** One sentence without its full stop. */
  readonly text: string;
  readonly operations: readonly Operation[];
  /** The value that was found and the one that should have been, if `text` cuts them short. */
  readonly values?: { readonly actual: PlainJson; readonly expected: PlainJson };
};

export type Model<S> = {
  readonly name: string;
  readonly init: S;
  /** The operation names (`f`) that the model accepts. */
  readonly functions: readonly string[];
  /** Describes what was expected if the argument or result has the wrong shape; otherwise undefined. */
  problemWith?(operation: Operation): string | undefined;
  /** Next states; empty when illegal. Must be a pure function. Heavy steps call meter.spend. */
  step(state: S, operation: Operation, meter: Meter): readonly S[];
  /** A key of the state; equal states must have equal keys. */
  hash(state: S): string | number;
  /** Compares states. By default, states with equal hashes are equal. */
  equal?(left: S, right: S): boolean;
  /** The memory that a state takes, for a model whose states can be large and many. */
  bytesOf?(state: S): number;
  /** Operations of one class are interchangeable in `step`. Default: the same function, key, argument and result. */
  classOf?(operation: Operation): string | undefined;
  /** Operations of different keys are independent: each key is checked on its own. Absent: one partition. */
  keyOf?(operation: Operation): string;
  describe(operation: Operation): string;
  describeState(state: S): string;
  /** Names what is wrong in the operations of one key, given those that prove that they are not linearizable. */
  anomalyIn?(operations: readonly Operation[], proof: readonly Operation[]): Anomaly | undefined;
  /** Limits the search for a smaller counterexample, for a model whose steps are costly. */
  readonly shrinkStepsMax?: number;

  /** True only if the operation never changes the state: in every state it is illegal or a no-op. */
  isPure?(operation: Operation): boolean;
  /** True only if the operation is legal in every state and its outcome does not depend on the previous state. */
  isBlind?(operation: Operation): boolean;
  /**
   * The element that an operation belongs to, if any. Deleting all operations of one element from a legal sequence must
   * leave it legal. Used to minimize a counterexample without creating a new violation.
   */
  elementOf?(operation: Operation): string | undefined;
};
