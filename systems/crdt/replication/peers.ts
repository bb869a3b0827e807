/**
 * The state that a replica keeps about its peers in every mode: each peer's newest boot, and the bytes left in its
 * budget for this round.
 */
import type { Host } from "../../../sim/host.ts";
import { bootIdOf } from "../../kit/boot-ids.ts";
import { type Actor, Clock } from "../causal/clock.ts";
import type { Boots } from "./message.ts";
import { actorName } from "./observation.ts";

/**
 * The decision about an incoming message.
 * - "dropped": it is from an unknown host, or from a boot that is known to have ended.
 * - "stale": it is addressed to another boot of this host, so its sender may have ended too. The replica replies with
 *   its current boot, so that a live sender can retry.
 * - "taken": it is to be processed.
 */
export type Admission = "dropped" | "stale" | "taken";

export class Peers {
  readonly names: readonly string[];
  readonly #host: Host;
  readonly #bytesMax: number;
  /** Called when a new boot of a peer is first seen, before that boot's first message is processed. */
  readonly #onBoot: (peer: string) => void;
  /** The highest incarnation number seen from each peer. */
  readonly #boots: Map<string, number> = new Map();
  readonly #spent: Map<string, number> = new Map();
  #rounds = 0;
  #hasReported = false;

  constructor(
    host: Host,
    options: { readonly peers: readonly string[]; readonly roundBytesMax: number },
    onBoot: (peer: string) => void,
  ) {
    this.#host = host;
    this.names = options.peers;
    this.#bytesMax = options.roundBytesMax;
    this.#onBoot = onBoot;
  }

  admit(peer: string, { boot, of }: Boots): Admission {
    const known = this.bootOf(peer);
    if (boot < known || !this.names.includes(peer)) return "dropped";
    if (boot > known) {
      this.#boots.set(peer, boot);
      this.#onBoot(peer);
    }
    if (of === bootIdOf(this.#host)) return "taken";
    if (of > bootIdOf(this.#host)) this.#reportLaterBoot(peer, of);
    this.#host.mark("crdt.stale-message");
    return "stale";
  }

  /**
   * Logs once that a peer ignores this replica because it has seen a higher boot id from this host. That happens only
   * if the data directory was restored from an older copy while the clock is behind.
   */
  #reportLaterBoot(peer: string, later: number): void {
    if (this.#hasReported) return;
    this.#hasReported = true;
    const message =
      `${peer} ignores this replica, because it knows the boot ${later} of this host, and this one has the lower id ` +
      `${bootIdOf(this.#host)}. Correct the clock and restart, or restart the peers. Updates stay on this disk until then.`;
    this.#host.log(message, undefined, "error");
  }

  /** Returns the peer's newest known incarnation number, or 0 if no message from it has arrived. */
  bootOf(peer: string): number {
    return this.#boots.get(peer) ?? 0;
  }

  /** Returns the header for a message to the peer: this replica's boot, and the peer's newest known boot. */
  headerFor(peer: string): Boots {
    return { boot: bootIdOf(this.#host), of: this.bootOf(peer) };
  }

  /** Returns the actor name that the peer's newest known boot uses for its updates. */
  actorOf(peer: string): Actor {
    return actorName(peer, this.bootOf(peer));
  }

  /** Returns the newest known incarnation number of each host, including this one, as a clock. */
  boots(): Clock {
    const boots = Clock.of([{ actor: this.#host.name, counter: bootIdOf(this.#host) }]);
    for (const [peer, boot] of this.#boots) boots.raise(peer, boot);
    return boots;
  }

  /** Returns the number of bytes that may still be sent to the peer in this round. */
  bytesLeft(peer: string): number {
    return Math.max(0, this.#bytesMax - (this.#spent.get(peer) ?? 0));
  }

  spend(peer: string, bytes: number): void {
    this.#spent.set(peer, (this.#spent.get(peer) ?? 0) + bytes);
  }

  beginRound(): void {
    this.#spent.clear();
    this.#rounds += 1;
  }

  /**
   * True in every second round, in which state transfers (or tree comparisons) take priority over updates. Otherwise
   * updates larger than the byte budget could starve them in every round.
   */
  get isForPieces(): boolean {
    return this.#rounds % 2 === 0;
  }
}

/** Calls `round` repeatedly, each time after a random delay between half of `roundUs` and `roundUs`. */
export function repeatRounds(host: Host, roundUs: number, round: () => void): void {
  const delayUs = host.random.between(Math.ceil(roundUs / 2), roundUs);
  host.timers.after(delayUs, () => {
    round();
    repeatRounds(host, roundUs, round);
  });
}
