/**
 * Recognizes exits that a fault caused during startup. Many programs exit if a server does not respond while they
 * start, and leave the retry to their process manager, so such an exit is no failure. A program that cannot start for
 * another reason exits again after the faults, and fails the run then.
 */
import type { Control } from "../../sim/control.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import { familyOf } from "../../nemesis/kinds/registry.ts";
import type { Connections } from "./connections.ts";

/**
 * How long after its end a fault still counts as disturbing a start. A restarted server rejects requests until it has
 * recovered its data.
 */
const RECOVERY_US = 2_000_000;

export type StartupRules = {
  readonly control: Control;
  /** How long a program may take to start: the scenario's `startup` option. */
  readonly durationUs: number;
};

/**
 * Call it when a program boots. Returns a function that tells whether the program is still starting, and a fault has
 * affected the network or a host that it needs.
 */
export function watchStartup(
  { control, durationUs }: StartupRules,
  name: string,
  connections: Connections,
  awaitsPort: () => boolean,
): () => boolean {
  const bootUs = control.nowUs;
  return () => {
    const { peers, hasReceived } = connections;
    const isStarting = awaitsPort() || !hasReceived || control.nowUs - bootUs <= durationUs;
    if (!isStarting || peers.size === 0) return false;
    return injectedFaults(control).some(
      ({ kind, hosts, endUs }) =>
        endUs + RECOVERY_US >= bootUs &&
        // A pause of the program itself counts too, because it makes the program's connect timeout expire.
        (familyOf(kind) === "network" || hosts.some((host) => peers.has(host) || (host === name && kind === "pause"))),
    );
  };
}
