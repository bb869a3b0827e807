/** Where the libraries of guests are, for a run that is explained. Asking changes no digest. */

/** The `library` of the user's own code. */
export const OWN = "main";

export type LibraryCall = {
  /** The package or Go module. */
  readonly library: string;
  /** Empty for an anonymous function. */
  readonly name: string;
  /** Equal for two calls from one place. */
  readonly key: string;
  /** "name (file:line)". It may read a source map. */
  text(): string;
};

/** Goroutines with equal stacks. `state` is in the words of Go's runtime, such as "chan receive". */
export type Waiting = { readonly count: number; readonly state: string; readonly calls: readonly string[] };

let waiting: Map<string, readonly Waiting[]> | null = null;

/** Call it before a host boots. Once the run is over, the result has the goroutines of each host that ran to its end. */
export function followLibraries(): ReadonlyMap<string, readonly Waiting[]> {
  waiting = new Map();
  return waiting;
}

export function stopFollowingLibraries(): void {
  waiting = null;
}

/** Null unless the libraries of this run are followed. */
export function waitingGoroutines(): Map<string, readonly Waiting[]> | null {
  return waiting;
}
