/** The outcome of a command: the value that `apply` returned, or the value that it threw. */
export type Outcome = { readonly result: unknown } | { readonly error: unknown };

/** Returns the result of a command, or throws its error. */
export function resultOf(outcome: Outcome): unknown {
  if ("error" in outcome) throw outcome.error;
  return outcome.result;
}
