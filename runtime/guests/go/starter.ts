/** What a workload needs of a participant in Go. It is apart from go.ts, so that other workloads do not load that. */
import type { Host } from "../../../sim/host.ts";
import type { GoProgram } from "./go.ts";
import type { Offers } from "./host-device.ts";
import type { Sink } from "./streams.ts";

/** Registered, because a scenario may have its programs from another copy of this module. */
const STARTER = Symbol.for("seedbed.goStarter");

/** The result of `go`. The second signature makes it fit the `participant` of every workload, which never calls it. */
export type GoParticipant = GoProgram & ((host: Host, neighbors: Parameters<GoProgram>[1]) => never);

export type GoStarter = {
  readonly command: string;
  /** It uses the package seedbed/workload. */
  readonly canServe: boolean;
  /** Starts it with the device /dev/seedbed, and returns the function that writes to that. */
  start(host: Host, neighbors: Parameters<GoProgram>[1], onDevice?: Sink, offers?: Offers): (text: string) => void;
};

export function withStarter(program: GoProgram, starter: GoStarter): GoParticipant {
  return Object.assign(program as GoParticipant, { [STARTER]: starter });
}

export function starterOf(program: object): GoStarter | undefined {
  return (program as { [STARTER]?: GoStarter })[STARTER];
}
