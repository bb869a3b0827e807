/** Why a request to the store has no response. */

/**
 * - `invalid`: it is malformed or exceeds a limit. It has no effect.
 * - `unavailable`: no range was found for it in time. It has no effect.
 * - `ambiguous`: it was sent and not answered in time. It may take effect, also later, but at most once.
 */
export type RangesErrorCode = "invalid" | "unavailable" | "ambiguous";

/** Ends the message of a request without a response. */
export const MAY_TAKE_EFFECT = " The request may still take effect.";

export class RangesError extends Error {
  readonly code: RangesErrorCode;
  constructor(code: RangesErrorCode, message: string) {
    super(message);
    this.name = "RangesError";
    this.code = code;
  }
}

/** A tenure cannot serve a call, usually because it has ended. A handler lets it pass: the router then tries again. */
export class RetryError extends Error {
  constructor(message: string) {
    // It is frequent and always caught, and a stack is expensive.
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = limit;
    this.name = "RetryError";
  }
}

/** For background work, which is tried again later: throws any error but these two. */
export function ignoreExpected(error: unknown): undefined {
  if (error instanceof RangesError || error instanceof RetryError) return undefined;
  throw error;
}
