/**
 * The circuit breaker of one backend. After `failuresMax` consecutive failures it opens, and blocks connections until
 * the backoff has passed since the last failure.
 *
 * It then admits one connection per backoff period as a probe. A success resets the breaker, and a failure restarts the
 * backoff. A probe that never completes is replaced after another backoff.
 */

export type Breaker = {
  readonly failures: number;
  /** The time of the last failure, or of the last probe through the open breaker. */
  readonly lastUs: number;
};

export type BreakerOptions = { readonly failuresMax: number; readonly backoffUs: number };

export const CLOSED: Breaker = { failures: 0, lastUs: 0 };

export function isTripped(breaker: Breaker, options: BreakerOptions): boolean {
  return breaker.failures >= options.failuresMax;
}

/** True if the circuit breaker admits a connection now: it is closed, or its backoff has passed. */
export function admits(breaker: Breaker, nowUs: number, options: BreakerOptions): boolean {
  return !isTripped(breaker, options) || nowUs - breaker.lastUs >= options.backoffUs;
}

/**
 * Returns the breaker's state after its backend is chosen. If the breaker is open, this connection is the probe, so the
 * backoff restarts.
 */
export function onChosen(breaker: Breaker, nowUs: number, options: BreakerOptions): Breaker {
  return isTripped(breaker, options) ? { failures: breaker.failures, lastUs: nowUs } : breaker;
}

export function onFailure(breaker: Breaker, nowUs: number): Breaker {
  return { failures: breaker.failures + 1, lastUs: nowUs };
}

export function onSuccess(): Breaker {
  return CLOSED;
}
