/**
 * lashup's adaptive ping as a pure state machine. It pings the neighbours in turn, each with a timeout derived from its
 * last round-trip time.
 *
 * A neighbour is declared dead when a ping times out. A response to a later ping also counts for the earlier pings. A
 * response to an earlier boot, or to a ping before the oldest pending one, is ignored.
 */
import type { HostRandom } from "../../../sim/host.ts";
import type { PingOptions } from "./options.ts";
import { PingTimeouts } from "./ping-timeouts.ts";
import { Rotation } from "./rotation.ts";

type WatchedPeer = {
  readonly peer: string;
  /** The round-trip time of the peer's last response, or null before its first. */
  rttUs: number | null;
  /**
   * The number of the oldest unanswered ping, which was sent at `sinceUs` and times out at `deadlineUs`. `deadlineUs`
   * is Infinity if no ping is pending.
   */
  sequence: number;
  sinceUs: number;
  deadlineUs: number;
};

export type PingOutput = {
  ping(peer: string, sequence: number, nowUs: number): void;
  /** Reports that the peer was declared dead. It is already unwatched when this is called. */
  down(peer: string, sinceUs: number): void;
  /** Reports that the peer's response to the ping `sequence` was accepted. */
  answered(peer: string, sequence: number): void;
  clusterSize(): number;
};

/** If a ping timeout is noticed later than this, it is assumed to have expired during a pause of this host. */
const TIMEOUT_LATE_US = 1_000;

export class PingCore {
  readonly #options: PingOptions;
  readonly #random: HostRandom;
  readonly #output: PingOutput;
  readonly #timeouts: PingTimeouts;
  readonly #startAtUs: number;
  readonly #rotation: Rotation<WatchedPeer> = new Rotation();
  #roundAtUs = Number.POSITIVE_INFINITY;
  #sequence = 0;

  constructor(options: PingOptions, random: HostRandom, output: PingOutput, nowUs: number) {
    this.#options = options;
    this.#random = random;
    this.#output = output;
    this.#timeouts = new PingTimeouts(options.patience);
    this.#startAtUs = nowUs + options.startUs * random.between(1, 2);
  }

  get dueUs(): number {
    let dueUs = this.#roundAtUs;
    for (const { deadlineUs } of this.#rotation.all()) if (deadlineUs < dueUs) dueUs = deadlineUs;
    return dueUs;
  }

  watched(): readonly string[] {
    return this.#rotation.all().map(({ peer }) => peer);
  }

  watch(peer: string, nowUs: number): void {
    if (this.#rotation.find(peer) !== undefined) return;
    this.#rotation.add({ peer, rttUs: null, sequence: 0, sinceUs: 0, deadlineUs: Number.POSITIVE_INFINITY });
    if (this.#rotation.size === 1) this.#roundAtUs = Math.max(this.#startAtUs, this.#nextRoundUs(nowUs));
  }

  unwatch(peer: string): void {
    this.#rotation.remove(peer);
    if (this.#rotation.size === 0) this.#roundAtUs = Number.POSITIVE_INFINITY;
  }

  checkNow(peer: string, nowUs: number): void {
    const watched = this.#rotation.find(peer);
    if (watched !== undefined) this.#ping(watched, nowUs);
  }

  onPong(peer: string, sequence: number, sentUs: number, nowUs: number): void {
    const watched = this.#rotation.find(peer);
    if (watched === undefined || watched.deadlineUs === Number.POSITIVE_INFINITY || sequence < watched.sequence) return;
    watched.rttUs = nowUs - sentUs;
    watched.deadlineUs = Number.POSITIVE_INFINITY;
    this.#output.answered(peer, sequence);
  }

  tick(nowUs: number): void {
    if (this.#wasPaused(nowUs)) this.#startOver();
    this.#declareExpired(nowUs);
    if (this.#roundAtUs > nowUs) return;
    this.#roundAtUs = this.#nextRoundUs(nowUs);
    const next = this.#rotation.next()!; // a round is due only if a peer is watched
    this.#ping(next, nowUs);
  }

  /**
   * True if a late round or a late timeout shows that this host was paused. A pause too short to delay a round
   * noticeably may still span a timeout.
   */
  #wasPaused(nowUs: number): boolean {
    if (nowUs - this.#roundAtUs > this.#options.lateUs) return true;
    return this.#rotation.all().some(({ deadlineUs }) => nowUs - deadlineUs > TIMEOUT_LATE_US);
  }

  /** Declares dead the peers whose pings have timed out. Usually there are none, and it then allocates nothing. */
  #declareExpired(nowUs: number): void {
    let expired: WatchedPeer[] | null = null;
    for (const watched of this.#rotation.all()) if (watched.deadlineUs <= nowUs) (expired ??= []).push(watched);
    if (expired === null) return;
    for (const watched of expired) {
      // Skip a peer that an earlier `down` callback in this loop has unwatched.
      if (this.#rotation.find(watched.peer) !== watched) continue;
      this.unwatch(watched.peer);
      this.#output.down(watched.peer, watched.sinceUs);
    }
  }

  /** Cancels all ping timeouts after a pause, because the responses may be waiting unread on this host. */
  #startOver(): void {
    for (const watched of this.#rotation.all()) watched.deadlineUs = Number.POSITIVE_INFINITY;
  }

  #ping(watched: WatchedPeer, nowUs: number): void {
    this.#sequence += 1;
    if (watched.deadlineUs === Number.POSITIVE_INFINITY) {
      watched.sequence = this.#sequence;
      watched.sinceUs = nowUs;
      watched.deadlineUs = nowUs + this.#timeouts.expiryUs(watched.rttUs, this.#output.clusterSize());
    }
    this.#output.ping(watched.peer, this.#sequence, nowUs);
  }

  #nextRoundUs(nowUs: number): number {
    return nowUs + this.#options.roundUs * this.#random.between(1, 2);
  }
}
