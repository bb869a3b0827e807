/** The options of a single call of a replica, and their validation. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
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

/** The options of `submit`. */
export type SubmitOptions = CallOptions & {
  /**
   * The id of the client that the command comes from, of at most 128 characters. A command with the same `client` and
   * `sequence` as an earlier one is not applied, and returns that one's result or error, on any member. If the two
   * commands differ, the call rejects with "refused".
   */
  readonly client?: string | undefined;
  /**
   * The client's number for this command, an integer from 0 that grows with each new command. Required with `client`.
   * Use a number that is at least the current time in milliseconds if the group will ever see over 100,000 clients.
   */
  readonly sequence?: number | undefined;
};

export const NO_OPTIONS: CallOptions = Object.freeze({});
const KNOWN_OPTIONS = { defaults: { timeoutUs: 0, signal: 0, client: 0, sequence: 0 } };
const CLIENT_LENGTH_MAX = 128;

/**
 * Returns the options that a caller has passed. An argument that is not an object counts as no options, because
 * `commands.map(replica.submit)` passes an index in that position.
 */
export function optionsOf<T extends CallOptions>(given: T | undefined): T {
  return typeof given === "object" && given !== null ? given : (NO_OPTIONS as T);
}

/** Throws RangeError if an option of a call is invalid. */
export function checkCallOptions(options: SubmitOptions): void {
  const { timeoutUs = 1, signal, client, sequence } = options;
  demand(!("aborted" in options), "options", "an object such as { signal }", options);
  refuseUnknown("A call of the replica", options, KNOWN_OPTIONS);
  demand(Number.isSafeInteger(timeoutUs) && timeoutUs >= 1, "options.timeoutUs", "an integer from 1", timeoutUs);
  const isSignal = signal === undefined || typeof signal?.addEventListener === "function";
  demand(isSignal, "options.signal", "an AbortSignal", signal);
  if (client === undefined && sequence === undefined) return;
  const isId = typeof client === "string" && client !== "" && client.length <= CLIENT_LENGTH_MAX;
  demand(isId, "options.client", `a string of 1 to ${CLIENT_LENGTH_MAX} characters`, client);
  demand(Number.isSafeInteger(sequence) && sequence! >= 0, "options.sequence", "an integer from 0", sequence);
}
