/**
 * The lease under which a leader serves reads without contacting its followers (Raft thesis, section 6.4.1). A follower
 * that has replied to a heartbeat votes for no other candidate for an election timeout. Once a quorum has replied, the
 * lease counts from the time at which that heartbeat was sent.
 */
import { type RaftOptions, readLeaseUs } from "./options.ts";

export class ReadLease {
  /** The duration of a lease, or 0 if lease reads are disabled. */
  readonly #lengthUs: number;
  /** The send time of each heartbeat round that a quorum has not yet replied to. */
  readonly #sentUs: Map<number, number> = new Map();
  #firstRound = 1;
  #untilUs = 0;
  #isOver = false;

  constructor(options: RaftOptions) {
    this.#lengthUs = options.hasLeaseReads ? readLeaseUs(options) : 0;
  }

  roundSent(round: number, nowUs: number): void {
    if (this.#lengthUs > 0) this.#sentUs.set(round, nowUs);
  }

  /**
   * Called when a quorum has replied to this heartbeat round, which also confirms all earlier rounds. Extends the
   * lease.
   */
  roundConfirmed(round: number): void {
    const sentUs = this.#sentUs.get(round);
    for (const known of [...this.#sentUs.keys()]) if (known <= round) this.#sentUs.delete(known);
    if (sentUs !== undefined && round >= this.#firstRound) this.#untilUs = sentUs + this.#lengthUs;
  }

  /**
   * Called when the configuration changes after heartbeat round `round`. Suspends the lease until a later round is
   * confirmed, because earlier replies may not be a quorum of the new configuration.
   */
  groupChanged(round: number): void {
    this.#firstRound = round + 1;
    this.#untilUs = 0;
  }

  /**
   * Ends the lease for the rest of the term. Called when the leader asks another node to take over, because voters then
   * ignore their promises.
   */
  end(): void {
    this.#isOver = true;
  }

  isHeld(nowUs: number): boolean {
    return !this.#isOver && nowUs < this.#untilUs;
  }
}
