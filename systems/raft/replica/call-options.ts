/** The options of a single call of a replica, and their validation. */
import { demand } from "../../kit/demands.ts";

/** The options of `read`, `addMember`, `removeMember` and `replaceMember`. `submit` takes them too. */
export type CallOptions = {
  /** How long this call keeps trying before it rejects. Default: the replica's `timeoutUs`. */
  readonly timeoutUs?: number | undefined;
  /**
   * Ends the call early. The call then rejects with ReplicaError, whose `cause` is the signal's reason. Its code is
   * "indeterminate" if the command or change was already sent, and otherwise "unavailable".
   */
  readonly signal?: AbortSignal | undefined;
};

export const NO_OPTIONS: CallOptions = {};

/**
 * Returns the options that a caller has passed. An argument that is not an object counts as no options, because
 * `commands.map(replica.submit)` passes an index in that position.
 */
export function optionsOf<T extends CallOptions>(given: T | undefined): T {
  return typeof given === "object" && given !== null ? given : (NO_OPTIONS as T);
}

/** Throws RangeError if an option of a call is invalid. */
export function checkCallOptions(options: CallOptions): void {
  const { timeoutUs = 1, signal } = options;
  demand(!("aborted" in options), "options", "an object such as { signal }", options);
  demand(Number.isSafeInteger(timeoutUs) && timeoutUs >= 1, "options.timeoutUs", "an integer from 1", timeoutUs);
  const isSignal = signal === undefined || typeof signal?.addEventListener === "function";
  demand(isSignal, "options.signal", "an AbortSignal", signal);
}
