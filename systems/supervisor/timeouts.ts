/** Minimum number of rounds that a timeout takes, so that a pause of the scheduler itself cannot time out a member. */
const ROUNDS_MIN = 4;

/** Returns how much of a round's duration, `stepUs`, counts towards a timeout: at most `timeoutUs / ROUNDS_MIN`. */
export function shareOf(timeoutUs: number, stepUs: number): number {
  return Math.min(stepUs, timeoutUs / ROUNDS_MIN);
}
