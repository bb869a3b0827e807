/**
 * How long each turn of a program's event loop takes while immediates follow each other. A program that polls in this way
 * must see the clock move, or it would wait forever. Chunked work looks the same, so the turns stay short for long.
 */
import { guestUse } from "../guest-bridge/guest-use.ts";

/** After so many turns in a row, each one takes time. */
const TURNS_FREE = 1_000;
const TURN_US = 100;
/** A chain with more callbacks than this is taken to be waiting. */
const CALLBACKS_MAX = 250_000;
/** Each callback of such a chain then takes this share of the time since the last timer or input, and later more. */
const QUIET_SHARE = 1 / 100;
const WAITING_TURN_US_MAX = 1_000_000;
/** The immediates that a timer or an input causes have ended after this many turns. */
const TURNS_OF_REACTION = 16;

export class ImmediateChain {
  #turns = 0;
  #turnedUs = 0;
  #callbacks = 0;
  /** How many immediates were pending after the last event. */
  #pending = 0;
  #wokenUs = 0;
  #turnsAwake = 0;

  /** The length of the turn that begins now. */
  nextTurnUs(nowUs: number): number {
    this.#turns = nowUs <= this.#turnedUs + 2 * TURN_US ? this.#turns + 1 : 0;
    this.#turnedUs = nowUs;
    if (!this.isWaiting || this.#turnsAwake < TURNS_OF_REACTION) this.#wokenUs = nowUs;
    if (!this.isWaiting) return this.#turns > TURNS_FREE ? TURN_US : 0;
    guestUse.hastenedTurns++;
    const share = (QUIET_SHARE * this.#pending * this.#callbacks) / CALLBACKS_MAX;
    return Math.min(WAITING_TURN_US_MAX, Math.max(TURN_US, Math.floor(share * (nowUs - this.#wokenUs))));
  }

  get isWaiting(): boolean {
    return this.#callbacks > CALLBACKS_MAX;
  }

  /** A turn is over, and has left this many immediates. */
  turned(pending: number): void {
    this.#turnsAwake++;
    // A system that keeps finishing chunked work may never be without any.
    const hasFinished = pending < this.#pending && this.#turnsAwake > TURNS_OF_REACTION;
    this.#callbacks = pending === 0 || hasFinished ? 0 : this.#callbacks + pending;
    this.#pending = pending;
  }

  /** Another event is over, which may be what the chain waits for. */
  woken(): void {
    this.#turnsAwake = 0;
  }
}
