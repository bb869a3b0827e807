/** Records which library calls of guests are in progress, for `explain`. Collecting them does not change a digest. */

/** The value of `LibraryCall.library` for the user's own code. */
export const OWN = "main";

export type LibraryCall = {
  /** The npm package or Go module that contains the called function. */
  readonly library: string;
  /** The name of the called function. Empty for an anonymous function. */
  readonly name: string;
  /** Identifies the call site: two calls from the same place have the same key. */
  readonly key: string;
  /** Formats the call as "name (file:line)". This may have to read a source map. */
  text(): string;
};

/**
 * A group of `count` goroutines with equal stacks. `state` is the wait reason from Go's runtime, such as "chan
 * receive".
 */
export type Waiting = { readonly count: number; readonly state: string; readonly calls: readonly string[] };

let waiting: Map<string, readonly Waiting[]> | null = null;

/**
 * Starts tracking library calls in this run. Call it before a host boots. After the run, the returned map has the
 * goroutines of each host that was still running at the end.
 */
export function followLibraries(): ReadonlyMap<string, readonly Waiting[]> {
  waiting = new Map();
  return waiting;
}

export function stopFollowingLibraries(): void {
  waiting = null;
}

/**
 * Returns the map that collects each host's waiting goroutines, or null unless `followLibraries` was called in this
 * run.
 */
export function waitingGoroutines(): Map<string, readonly Waiting[]> | null {
  return waiting;
}
