/** The modules that guests have loaded from one package: how many, and the sum of their hashes. */
export type LoadedPackage = { readonly version: string; readonly files: number; readonly hash: string };

/** The name under which `packages` has the modules outside of any package. */
export const OWN_CODE = ".";

/** Lets a run ask about guests without loading their runtime, which sets these fields. */
export const guestUse = {
  /** Only then can a run have guests. */
  isLoaded: false,
  /** In all runs of this process. */
  boots: 0,
  /** The turns of event loops that were hastened (guards/immediate-chain.ts), in all runs of this process. */
  hastenedTurns: 0,
  /** By name, for the present run. */
  packages: new Map() as Map<string, LoadedPackage>,
  /** Set by a replay: hears which variables of the real environment a guest's own code reads. */
  onVariable: null as ((name: string) => void) | null,
};
