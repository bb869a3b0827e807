/**
 * Decides how much virtual time an iteration (turn) of a program's event loop takes in a chain of immediates. A program
 * that polls with `setImmediate` must see the clock advance, or it would wait forever. Work that is split into chunks
 * looks the same, so turns become slow only in a very long chain.
 */
import { guestUse } from "../guest-bridge/guest-use.ts";

/** Number of consecutive event-loop turns that take no virtual time. Each further turn takes `TURN_US`. */
const TURNS_FREE = 1_000;
const TURN_US = 100;
/** A chain of immediates with more callbacks than this is assumed to be busy-waiting. */
const CALLBACKS_MAX = 250_000;
/**
 * In a busy-waiting chain of immediates, each callback takes this fraction of the time since the last timer or input.
 * The fraction grows with the length of the chain.
 */
const QUIET_SHARE = 1 / 100;
const WAITING_TURN_US_MAX = 1_000_000;
/** The immediates that a timer or an input causes are assumed to finish within this many event-loop turns. */
const TURNS_OF_REACTION = 16;

export class ImmediateChain {
  #turns = 0;
  #turnedUs = 0;
  #callbacks = 0;
  /** How many immediates were pending after the last event-loop turn. */
  #pending = 0;
  #wokenUs = 0;
  #turnsAwake = 0;

  /** Returns the virtual duration of the event-loop turn that begins now. */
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

  /** Records the end of an event-loop turn, after which `pending` immediates are scheduled. */
  turned(pending: number): void {
    this.#turnsAwake++;
    // Fewer pending immediates also count as progress, because a system that keeps finishing chunked work may never
    // reach zero.
    const hasFinished = pending < this.#pending && this.#turnsAwake > TURNS_OF_REACTION;
    this.#callbacks = pending === 0 || hasFinished ? 0 : this.#callbacks + pending;
    this.#pending = pending;
  }

  /** Records an event other than an immediate, such as a timer or an input. The chain may have been waiting for it. */
  woken(): void {
    this.#turnsAwake = 0;
  }
}
