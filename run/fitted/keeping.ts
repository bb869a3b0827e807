/**
 * Decides which hosts get crashes if the test does not say which must keep their data. What clients see after a restart
 * decides (restart-trial.ts), because a program that loads its files wrongly looks like one that has no need for them.
 */
import { CLIENTS, type Profile, type TrialFinding } from "../../nemesis/draw/fitted/profile.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import { quoted } from "../../runtime/command/errors.ts";
import type { FaultPolicy, RestartTrial } from "../definition/fault-policy.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { FileUse } from "./file-use.ts";
import type { Restarted } from "./restart-trial.ts";
import { hostsOfRoles, openTrials } from "./restarts.ts";

const FILES_NAMED_MAX = 3;

/** What the earlier profiling runs have shown: their hosts, and the files that each run wrote. */
type Profiled = { readonly profile: Profile; readonly context: ScenarioContext; readonly files: readonly FileUse[] };

/** Writes, restarts the given hosts at a quiet time, and reads. With `wipes`, they restart with empty disks. */
type Restart = (roles: readonly string[], options: { readonly wipes: boolean }) => Promise<Restarted>;

/** Returns the profile with the crashes that each host needs, and with what the trials have left open. */
export async function withCrashes(policy: FaultPolicy, profiled: Profiled, restart: Restart): Promise<Profile> {
  const { profile, context } = profiled;
  const files = [...profiled.files];
  const filesOf = (roles: readonly string[]): string[] => [
    ...new Set(hostsOfRoles(roles, context).flatMap((host) => files.flatMap((each) => each.writtenBy(host)))),
  ];
  const killed = new Set<string>();
  const stateless: string[] = [];
  const findings: TrialFinding[] = [];
  for (const trial of openTrials(policy)) {
    const seen = await restart(trial.hosts, { wipes: false });
    if (seen.files !== null) files.push(seen.files);
    const written = filesOf(trial.hosts);
    // If no read shows stored data, compare with a restart on empty disks. Should clients notice that, the files hold
    // data, such as the last id that a generator has issued.
    const wiped = seen.data === "unseen" && written.length > 0 ? await restart(trial.hosts, { wipes: true }) : null;
    const data = wiped?.failure === undefined ? seen.data : "kept";
    if (written.length > 0 && (data === "kept" || data === "stuck")) for (const role of trial.hosts) killed.add(role);
    // Assume that participants only pass calls on to their servers, unless the trial shows otherwise.
    const isIntact = data === "kept" || (trial.hosts[0] === CLIENTS && data !== "lost" && data !== "stuck");
    if (written.length === 0 && isIntact) stateless.push(...trial.hosts);
    if (written.length === 0 || data !== "kept") findings.push(...findingOf(trial, seen, written));
  }
  const isLearned = (role: string, kind: FaultKind): boolean => policy.addedKinds?.[role]?.[kind] === "learned";
  const keeping = Object.keys(profile.hosts).filter(
    (role) =>
      isLearned(role, "power-loss") && (killed.has(role) || !isLearned(role, "kill")) && filesOf([role]).length > 0,
  );
  // A program that syncs a file means to survive a power loss. One that never does promises less.
  const syncing = keeping.filter((role) =>
    hostsOfRoles([role], context).some((host) => files.some((each) => each.hasSynced(host))),
  );
  const unsynced = keeping.filter((role) => !syncing.includes(role));
  if (unsynced.length > 0)
    findings.push({
      hosts: unsynced,
      kind: "untested",
      text: `power losses of ${nameOf(unsynced)} (no file is synced)`,
    });
  const hosts = Object.entries(profile.hosts).map(([role, host]) => {
    const added = [...(killed.has(role) ? ["kill"] : []), ...(syncing.includes(role) ? ["power-loss"] : [])];
    return [role, added.length === 0 ? host : { ...host, needs: [...(host.needs ?? []), ...added] }];
  });
  return {
    ...profile,
    hosts: Object.fromEntries(hosts),
    ...(findings.length > 0 && { trials: findings }),
    ...(stateless.length > 0 && { stateless }),
  };
}

function findingOf({ hosts, isAdvisory }: RestartTrial, seen: Restarted, written: readonly string[]): TrialFinding[] {
  const name = nameOf(hosts);
  const finding = (kind: TrialFinding["kind"], text: string): TrialFinding[] => [{ hosts, kind, text }];
  if (seen.data === "stuck")
    return finding("stuck", `the system did not recover from a restart of ${name} in a trial run (${seen.failure})`);
  if (written.length > 0 && !isAdvisory) {
    const more = written.length > FILES_NAMED_MAX ? ` and ${written.length - FILES_NAMED_MAX} more` : "";
    const wrote = `${name} wrote ${written.slice(0, FILES_NAMED_MAX).map(quoted).join(", ")}${more}`;
    const doubt =
      seen.data === "lost"
        ? `the data was gone after a restart (${seen.failure} failed in a trial run)`
        : "this workload cannot tell whether the data survives a restart";
    return finding("undecided", `${wrote}, but ${doubt}`);
  }
  // Participants that only pass calls on to servers have nothing to lose.
  if (hosts[0] === CLIENTS && seen.data !== "lost" && written.length === 0) return [];
  const why = seen.data === "lost" ? ", whose data is lost at a restart" : "";
  return finding("untested", `crashes of ${name}${why} (add durable: true)`);
}

function nameOf(roles: readonly string[]): string {
  return roles.map((role) => (role === CLIENTS ? "the participants" : role)).join(", ");
}
