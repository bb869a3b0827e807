/** Extracts from the evidence of a violated invariant the values that the invariant compared. */
import type { Evidence } from "../../../checkers/verdict.ts";

/** A value that an invariant read. `path` is its place in the host's state, and `value` is its text. */
export type Compared = {
  readonly host: string;
  readonly isPrevious: boolean;
  readonly path: string;
  readonly value: string;
};

/** `call` is the position, among the run's invocations, of the last call that the invariant read. */
type InvariantDetails = { readonly values: readonly Compared[]; readonly call?: number };

/**
 * Returns the values and the call that a violated invariant read. Undefined if the evidence is not from an invariant.
 */
export function invariantIn({ details }: Evidence): InvariantDetails | undefined {
  return "invariant" in Object(details) ? (details as unknown as InvariantDetails) : undefined;
}

/**
 * True if a change of the state at the path `leaf` affects the value at `path`. For example, a change of `log[2].term`
 * affects both `log` and `log.length`.
 */
export function isWithin(leaf: string, path: string): boolean {
  const outer = path.replace(/\.?\b(length|size)$/, "");
  return outer === "" || leaf === path || (leaf.startsWith(outer) && /^([.[]|$)/.test(leaf.slice(outer.length)));
}
