/** The modules that guests have loaded from one package: how many, and the sum of their hashes. */
export type LoadedPackage = { readonly version: string; readonly files: number; readonly hash: string };

/** The key in `guestUse.packages` for the modules that belong to no package. */
export const OWN_CODE = ".";

/** Information about guests that a run can read without loading the guest runtime, which sets these fields. */
export const guestUse = {
  /** True once the guest runtime is loaded. Until then no run can have guests. */
  isLoaded: false,
  /** Number of guest boots in all runs of this process. */
  boots: 0,
  /**
   * Number of event-loop turns in which the clock was fast-forwarded because a guest was busy-waiting
   * (guards/immediate-chain.ts), in all runs of this process.
   */
  hastenedTurns: 0,
  /**
   * The queues and buckets that `aws()` has reported as missing in the current run, and that no program has created
   * since. Null in a run in which `aws()` treats every name as existing (run/guests/provisioned.ts).
   */
  missingNames: null as Set<string> | null,
  /** The packages that guests have loaded in the current run, by name. */
  packages: new Map() as Map<string, LoadedPackage>,
  /**
   * Called with the name of each real environment variable that a guest reads. `isOwn` reports whether the guest's
   * own code made that read, and not a package.
   */
  onVariable: null as ((name: string | symbol, isOwn: () => boolean) => void) | null,
};
