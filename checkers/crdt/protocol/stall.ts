/** Measures how long a replica has done nothing about an update that it or a peer lacks. */

/** A replica may act only when a message reminds it, so it gets this many more chances after the bound. */
const REMINDERS_MAX = 4;

export class Stall {
  #subject: string | null = null;
  #sinceRound = 0;
  #lastRound = 0;
  #reminders = 0;

  /** The replica has acted, or has a reason to wait. */
  clear(): void {
    this.#subject = null;
  }

  /**
   * A message shows that `missing` are still lacking. Returns one that is overdue, with the rounds for which it has
   * waited. The messages of one round count once, because a pause or a held link delivers many at a time.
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
