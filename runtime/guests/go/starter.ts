/**
 * The interface through which a workload starts a Go participant. It is separate so that other workloads need not load
 * go.ts.
 */
import type { Host } from "../../../sim/host.ts";
import type { GoProgram } from "./go.ts";
import type { Offers } from "./host-device.ts";
import type { Sink } from "./streams.ts";

/**
 * The key of a program's GoStarter. It is a global symbol, because the program may come from another copy of this
 * module.
 */
const STARTER = Symbol.for("seedbed.goStarter");

/** The result of `go`. The second call signature exists only so that it type-checks as any workload's `participant`. */
export type GoParticipant = GoProgram & ((host: Host, neighbors: Parameters<GoProgram>[1]) => never);

export type GoStarter = {
  readonly command: string;
  /** True if the program links a Serve function of seedbed/workload, and so can be a workload's participant. */
  readonly canServe: boolean;
  /**
   * Starts the program. `onDevice` receives its writes to /dev/seedbed, and the returned function sends it text on that
   * device.
   */
  start(host: Host, neighbors: Parameters<GoProgram>[1], onDevice?: Sink, offers?: Offers): (text: string) => void;
};

export function withStarter(program: GoProgram, starter: GoStarter): GoParticipant {
  return Object.assign(program as GoParticipant, { [STARTER]: starter });
}

export function starterOf(program: object): GoStarter | undefined {
  return (program as { [STARTER]?: GoStarter })[STARTER];
}
