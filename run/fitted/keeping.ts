/**
 * Learns which hosts keep data, and so must survive crashes. A host keeps data if it writes a file while it works, and
 * reads that file again after a restart. A log is never read, and a pid file is written only at the start.
 */
import { CLIENTS, type Profile } from "../../nemesis/draw/fitted/profile.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import type { Fault } from "../../nemesis/plan.ts";
import type { FaultPolicy } from "../definition/fault-policy.ts";
import { clientHostsOf } from "../resolve.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { FileUse } from "./file-use.ts";

/**
 * The timing of the profiling run that tests whether a host reads its files after a restart, in microseconds.
 * `afterWrite` is the time from a write to the host's kill, `down` is the host's downtime, and `restart` is how long
 * the run continues after the last kill.
 */
const TRIAL_US = { afterWrite: 200_000, down: 50_000, restart: 3_000_000 };

type Calm = { readonly profile: Profile; readonly files: FileUse; readonly context: ScenarioContext };

/**
 * Repeats the profiling run with `faults` added, until `untilUs`. Returns its file accesses, or null if it is unusable.
 */
type Trial = (faults: readonly Fault[], untilUs: number) => Promise<FileUse | null>;

/**
 * Returns the crash faults to inject on each host: "kill" if it keeps data in files, and "power-loss" too if it syncs
 * them. The keys are the nodes' names, and `CLIENTS` for all clients.
 */
export async function crashesNeeded(
  { addedKinds = {} }: FaultPolicy,
  { profile: { startUs }, files, context }: Calm,
  trial: Trial,
): Promise<Map<string, FaultKind[]>> {
  const roleOf = (host: string): string => (context.nodes.includes(host) ? host : CLIENTS);
  const kills = [...context.nodes, ...clientHostsOf(context)].flatMap((host) => {
    const { kill, "power-loss": powerLoss } = addedKinds[roleOf(host)] ?? {};
    const writesUs = kill === "learned" || powerLoss === "learned" ? files.writesUs(host, startUs) : [];
    return writesUs.length === 0 ? [] : { host, atUs: writesUs[writesUs.length >> 1]! + TRIAL_US.afterWrite };
  });
  if (kills.length === 0) return new Map();
  const faults = kills.map(({ host, atUs }): Fault => ({ kind: "kill", hosts: [host], atUs, forUs: TRIAL_US.down }));
  const restarted = await trial(faults, Math.max(...kills.map(({ atUs }) => atUs)) + TRIAL_US.restart);
  const keeping = kills.filter(({ host, atUs }) => restarted?.readsBack(host, startUs, atUs));
  const needs = new Map(keeping.map(({ host }): [string, FaultKind[]] => [roleOf(host), ["kill"]]));
  for (const { host } of keeping) if (files.hasSynced(host)) needs.set(roleOf(host), ["kill", "power-loss"]);
  return needs;
}

/**
 * Returns a copy of the profile with the given fault kinds added to each host's `needs` (the kinds to inject on it).
 */
export function withNeeds(profile: Profile, needs: ReadonlyMap<string, readonly FaultKind[]>): Profile {
  const hosts = Object.entries(profile.hosts).map(([name, host]) => [
    name,
    needs.has(name) ? { ...host, needs: [...(host.needs ?? []), ...needs.get(name)!] } : host,
  ]);
  return { ...profile, hosts: Object.fromEntries(hosts) };
}
