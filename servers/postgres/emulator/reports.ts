/**
 * The callbacks with which the PGlite emulator reports its differences from Postgres. They do nothing by default, and
 * the simulator installs its own when it boots the emulator.
 */
export const reports = {
  /** Lists `what` as untested in the summary of a campaign. */
  leaveOut: (_what: string): void => {},
  /** Reports that a request has to wait until another connection's transaction ends. */
  wait: (): void => {},
  /** Reports that the emulator has done something that Postgres would not, which makes the run's verdict unknown. */
  giveUp: (_cause: string): void => {},
};
