/** The errors of requests to the range store. */

/**
 * The reason why a request failed:
 * - `invalid`: the request is malformed or exceeds a limit, or the client's clock is too far behind. It had no effect.
 * - `unavailable`: no range was found for the request in time. It had no effect.
 * - `ambiguous`: the request was sent, but no response arrived in time. It may take effect, even later, but at most
 *   once.
 */
export type RangesErrorCode = "invalid" | "unavailable" | "ambiguous";

/** Appended to the error message of a request that was sent but got no response. */
export const MAY_TAKE_EFFECT = " The request may still take effect.";

export class RangesError extends Error {
  readonly code: RangesErrorCode;
  constructor(code: RangesErrorCode, message: string) {
    super(message);
    this.name = "RangesError";
    this.code = code;
  }
}

/** Thrown instead of the result of a read that may be stale, because the client's clock breaks the offset bound. */
export class ClockOffsetError extends RangesError {
  constructor(node: string, behindUs: number, offsetUsMax: number) {
    super(
      "invalid",
      `This machine's clock is at least ${Math.floor(behindUs / 1_000)} ms behind that of ${node}, but the cluster allows ${offsetUsMax / 1_000} ms, so the read could be stale. Synchronize the clocks, or raise the maximum offset on all nodes and clients.`,
    );
  }
}

/**
 * Thrown when a leaseholder cannot serve a call now, usually because its lease period has ended. A handler should let
 * the error propagate, so that the router retries.
 */
export class RetryError extends Error {
  constructor(message: string) {
    // Skip the stack trace, which is expensive: this error is frequent and always caught.
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = limit;
    this.name = "RetryError";
  }
}

/**
 * Swallows RangesError and RetryError, and rethrows any other error. For background work that is retried later anyway.
 */
export function ignoreExpected(error: unknown): undefined {
  if (error instanceof RangesError || error instanceof RetryError) return undefined;
  throw error;
}
