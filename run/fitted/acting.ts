/**
 * Supports the profiling run that calls each of the programs' actions, because actions can reach hosts and messages
 * that the workload does not.
 */
import { CLIENTS, type HostProfile, type Profile } from "../../nemesis/draw/fitted/profile.ts";
import type { Fault } from "../../nemesis/plan.ts";

/**
 * The number of times that the profiling run calls each action. An action may work only after another, or choose its
 * hosts at random.
 */
const ROUNDS = 4;

/**
 * Returns plan entries that call each action in turn on all hosts that offer it, evenly spaced from start-up to
 * `endUs`.
 */
export function callsOfActions({ hosts, startUs }: Profile, clients: readonly string[], endUs: number): Fault[] {
  const names = [...new Set(Object.values(hosts).flatMap(({ actions = [] }) => actions))];
  const count = ROUNDS * names.length;
  return Array.from({ length: count }, (_, i) => {
    const name = names[i % names.length]!;
    const able = Object.keys(hosts).filter((host) => hosts[host]!.actions?.includes(name));
    const atUs = startUs + Math.ceil(((endUs - startUs) * (i + 1)) / (count + 1));
    return { kind: "action", name, hosts: able.flatMap((host) => (host === CLIENTS ? clients : host)), atUs, forUs: 1 };
  });
}

/**
 * Adds to `profile` the trigger points, peers and commands that the run with actions (`acting`) reached. The timing is
 * unchanged, because an action may stop the system's work.
 */
export function withReached(profile: Profile, acting: Profile): Profile {
  const extended = (hosts: Profile["hosts"]): Profile["hosts"] =>
    Object.fromEntries(Object.entries(hosts).map(([name, host]) => [name, united(host, acting.hosts[name] ?? host)]));
  const { hosts, busyHosts } = profile;
  return { ...profile, hosts: extended(hosts), ...(busyHosts && { busyHosts: extended(busyHosts) }) };
}

function united(usual: HostProfile, acting: HostProfile): HostProfile {
  const namesOf = (field: "peers" | "commands" | "codePoints"): string[] => [
    ...new Set([...(usual[field] ?? []), ...(acting[field] ?? [])]),
  ];
  const added = acting.points.filter(({ on, name }) => !usual.points.some((it) => it.on === on && it.name === name));
  return {
    ...usual,
    points: [...usual.points, ...added],
    peers: namesOf("peers"),
    commands: namesOf("commands"),
    ...(acting.codePoints && { codePoints: namesOf("codePoints") }),
    hasConnections: usual.hasConnections || acting.hasConnections,
    hasDatagrams: usual.hasDatagrams || acting.hasDatagrams,
    hasDisk: usual.hasDisk === true || acting.hasDisk === true,
  };
}
