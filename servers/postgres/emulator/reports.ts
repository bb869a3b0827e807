/** The callbacks with which this server reports its differences from Postgres. The simulator replaces them. */
export const reports = {
  /** Lists `what` as untested in the summary of a campaign. */
  leaveOut: (_what: string): void => {},
  /** A request has to wait until another connection's transaction ends. */
  wait: (): void => {},
  /** The server has done something that Postgres would not, so the run cannot go on. */
  giveUp: (_cause: string): void => {},
};
