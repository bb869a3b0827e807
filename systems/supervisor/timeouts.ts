/** A timeout takes at least this many rounds, so that the scheduler's own pause is not held against a member. */
const ROUNDS_MIN = 4;

/** How much of a timeout one round uses up. */
export function shareOf(timeoutUs: number, stepUs: number): number {
  return Math.min(stepUs, timeoutUs / ROUNDS_MIN);
}
