/**
 * Limits the work of a check. A check that exhausts its budget returns the verdict `unknown`.
 *
 * Work is counted in steps and bytes, not in wall time, so that a verdict is the same on every machine. Models also
 * receive the Meter, so the budget is enforced within an expensive step of a model.
 */

export type Budget = {
  /** The maximum number of search steps, including those that a model charges. */
  readonly stepsMax: number;
  /** The maximum size of the search tables, in bytes. */
  readonly bytesMax: number;
};

export const DEFAULT_BUDGET: Budget = { stepsMax: 100_000_000, bytesMax: 1_073_741_824 };

/** Thrown by a Meter when its budget is exhausted. Checkers turn it into an unknown verdict. */
export class BudgetSpent extends Error {
  constructor(reason: string) {
    super(reason);
    this.name = "BudgetSpent";
  }
}

export class Meter {
  readonly budget: Budget;
  // Invariant: the steps and bytes used are within the budget, or BudgetSpent has been thrown.
  #steps = 0;
  #bytes = 0;

  constructor(budget: Budget) {
    this.budget = budget;
  }

  get steps(): number {
    return this.#steps;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Charges `steps` to the budget. Throws BudgetSpent if the total exceeds `stepsMax`. */
  spend(steps: number): void {
    this.#steps += steps;
    if (this.#steps > this.budget.stepsMax) throw new BudgetSpent(`stopped after ${this.budget.stepsMax} steps`);
  }

  /**
   * Charges `bytes` of memory to the budget; a negative number releases memory. Throws BudgetSpent if the total would
   * exceed `bytesMax`.
   */
  hold(bytes: number): void {
    if (this.#bytes + bytes > this.budget.bytesMax) {
      throw new BudgetSpent(
        `stopped at ${this.#bytes} bytes: the search needs more than its budget of ${this.budget.bytesMax}`,
      );
    }
    this.#bytes += bytes;
  }
}
