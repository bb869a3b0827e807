/**
 * Latches order the reads and writes of one lease period. Each operation waits until the lease is valid, and for
 * earlier operations whose key spans conflict with its own.
 */
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { overlaps, type Span } from "./keys.ts";

export type Claim = {
  readonly spans: readonly Span[];
  readonly isWrite: boolean;
  /**
   * Runs the operation once it has its latches. Returns true to keep them until `release` is called. It must not throw.
   */
  run(now: Timestamp): boolean;
  fail(): void;
};

function conflicts(a: Claim, b: Claim): boolean {
  return (a.isWrite || b.isWrite) && a.spans.some((span) => b.spans.some((other) => overlaps(span, other)));
}

export class Latches {
  /**
   * The number of `LeasePeriod.hold` calls that are waiting or running. The range does not split while this is above zero.
   */
  holdCount = 0;
  /** Returns the current timestamp if the lease is valid now, otherwise null. */
  readonly #leasedNow: () => Timestamp | null;
  readonly #held: Set<Claim> = new Set();
  /** The operations that are waiting for latches or for the lease, in arrival order. */
  readonly #waiting: Set<Claim> = new Set();
  #isRunning = false;

  constructor(leasedNow: () => Timestamp | null) {
    this.#leasedNow = leasedNow;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  add(claim: Claim): void {
    const isFirst = this.#waiting.size === 0;
    if (isFirst && !this.#isRunning && !this.#isBlocked(claim, [])) {
      this.#runAtOnce(claim);
      return;
    }
    const isFree = !isFirst && !this.#isBlocked(claim, this.#waiting);
    this.#waiting.add(claim);
    if (isFirst || isFree) this.advance();
  }

  release(claim: Claim): void {
    if (this.#held.delete(claim)) this.advance();
  }

  /** Runs, in arrival order, each waiting operation that has no conflict, as long as the lease is valid. */
  advance(): void {
    if (this.#isRunning || this.#waiting.size === 0) return;
    this.#isRunning = true;
    const blocked: Claim[] = [];
    for (const claim of this.#waiting) {
      if (this.#isBlocked(claim, blocked)) {
        blocked.push(claim);
        continue;
      }
      const now = this.#leasedNow();
      if (now === null) break;
      this.#waiting.delete(claim);
      if (claim.run(now) && claim.spans.length > 0) this.#held.add(claim);
    }
    this.#isRunning = false;
  }

  failAll(): void {
    for (const claim of this.#waiting) claim.fail();
    this.#waiting.clear();
  }

  /** Fast path for an operation that has nothing to wait for: runs it without queueing, unless the lease is invalid. */
  #runAtOnce(claim: Claim): void {
    const now = this.#leasedNow();
    if (now === null) {
      this.#waiting.add(claim);
      return;
    }
    this.#isRunning = true;
    if (claim.run(now) && claim.spans.length > 0) this.#held.add(claim);
    this.#isRunning = false;
    this.advance();
  }

  #isBlocked(claim: Claim, earlier: Iterable<Claim>): boolean {
    if (claim.spans.length === 0) return false;
    for (const other of this.#held) if (conflicts(claim, other)) return true;
    for (const other of earlier) if (conflicts(claim, other)) return true;
    return false;
  }
}
