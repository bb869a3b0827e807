/**
 * Checks linearizability directly from its definition, as the reference against which the fast algorithms are tested.
 *
 * It tries every order of operations that respects real time, with and without each pending operation, and uses no
 * cache or pruning. It takes exponential time, so it suits about a dozen operations.
 */
import { DEFAULT_BUDGET, Meter } from "../budget.ts";
import type { Operation } from "../history.ts";
import type { Model } from "./model.ts";

/**
 * Checks linearizability by trying every order of the operations. Ignores Model.keyOf, so pass the operations of one
 * key.
 */
export function isLinearizable<S>(operations: readonly Operation[], model: Model<S>): boolean {
  const meter = new Meter(DEFAULT_BUDGET);
  const isPlaced = new Array<boolean>(operations.length).fill(false);
  const isOptional = (operation: Operation): boolean => operation.return === Number.POSITIVE_INFINITY;
  const completed = operations.filter((operation) => !isOptional(operation)).length;

  function extend(state: S, left: number): boolean {
    if (left === 0) return true;
    let earliestReturn = Number.POSITIVE_INFINITY;
    for (let i = 0; i < operations.length; i += 1) {
      if (!isPlaced[i]) earliestReturn = Math.min(earliestReturn, operations[i]!.return);
    }
    for (let i = 0; i < operations.length; i += 1) {
      const operation = operations[i]!;
      if (isPlaced[i] || operation.call > earliestReturn) continue;
      isPlaced[i] = true;
      for (const next of model.step(state, operation, meter)) {
        if (extend(next, isOptional(operation) ? left : left - 1)) return true;
      }
      isPlaced[i] = false;
    }
    return false;
  }

  return extend(model.init, completed);
}
