/** Orders the reads and writes of one tenure: each waits for the lease, and for earlier ones that it conflicts with. */
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { overlaps, type Span } from "./keys.ts";

export type Claim = {
  readonly spans: readonly Span[];
  readonly isWrite: boolean;
  /** Returns true to keep its spans until `release`. It must not throw. */
  run(now: Timestamp): boolean;
  fail(): void;
};

function conflicts(a: Claim, b: Claim): boolean {
  return (a.isWrite || b.isWrite) && a.spans.some((span) => b.spans.some((other) => overlaps(span, other)));
}

export class Latches {
  /** The calls of `Tenure.hold` that wait or run. */
  holdCount = 0;
  /** The present if the lease covers it, else null. */
  readonly #leasedNow: () => Timestamp | null;
  readonly #held: Set<Claim> = new Set();
  /** In the order of arrival. */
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

  /** Runs the claims that can run. */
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

  /** As `advance` would, without the cost of the queue. */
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
