/**
 * Many programs exit if a server does not respond while they start, and leave the retry to their process manager. Such
 * an exit is no failure. A program that cannot start for another reason exits again after the faults, and fails then.
 */
import type { Control } from "../../sim/control.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import { familyOf } from "../../nemesis/kinds/registry.ts";
import type { Connections } from "./connections.ts";

/** A restarted server rejects requests until it has recovered its data. */
const RECOVERY_US = 2_000_000;

export type StartupRules = {
  readonly control: Control;
  /** The scenario's `startup`. */
  readonly durationUs: number;
};

/** Call it at the boot. The result returns whether the program is still starting, and a fault has hit what it needs. */
export function watchStartup(
  { control, durationUs }: StartupRules,
  name: string,
  connections: Connections,
  awaitsPort: () => boolean,
): () => boolean {
  const bootUs = control.nowUs;
  return () => {
    const { peers, hasHeard } = connections;
    const isStarting = awaitsPort() || !hasHeard || control.nowUs - bootUs <= durationUs;
    if (!isStarting || peers.size === 0) return false;
    return injectedFaults(control).some(
      ({ kind, hosts, endUs }) =>
        endUs + RECOVERY_US >= bootUs &&
        // The program's own pause makes its connect timeout expire.
        (familyOf(kind) === "network" || hosts.some((host) => peers.has(host) || (host === name && kind === "pause"))),
    );
  };
}
