/** Measures for how many rounds a replica has made no progress on an update that it or a peer lacks. */

/**
 * How many more rounds with a message about a missing update are tolerated after the deadline. A replica may act only
 * in response to such a message, so it needs these further chances.
 */
const REMINDERS_MAX = 4;

export class Stall {
  #subject: string | null = null;
  #sinceRound = 0;
  #lastRound = 0;
  #reminders = 0;

  /** Resets the stall timer, because the replica has made progress or has a valid reason to wait. */
  clear(): void {
    this.#subject = null;
  }

  /**
   * Called when a message shows that the updates in `missing` are still missing. Returns an overdue update and the
   * number of rounds that it has waited, or null. Messages in the same round count once, because a pause or a held link
   * delivers many at a time.
   */
  remind(
    missing: readonly string[],
    { round, roundsMax }: { readonly round: number; readonly roundsMax: number },
  ): { readonly subject: string; readonly rounds: number } | null {
    if (this.#subject === null || !missing.includes(this.#subject)) {
      this.#subject = missing[0] ?? null;
      this.#sinceRound = round;
      this.#reminders = 0;
      return null;
    }
    const rounds = round - this.#sinceRound;
    if (rounds < roundsMax || round === this.#lastRound) return null;
    this.#lastRound = round;
    return ++this.#reminders > REMINDERS_MAX ? { subject: this.#subject, rounds } : null;
  }
}
