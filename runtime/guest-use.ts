/** Lets a run ask about guests without loading their runtime, which sets these fields. */
export const guestUse = {
  /** Only then can a run have guests. */
  isLoaded: false,
  /** In all runs of this process. */
  boots: 0,
  /** The turns of event loops that were hastened (guards/immediate-chain.ts), in all runs of this process. */
  hastenedTurns: 0,
};
