/** Decides which faults each of the user's programs gets because of what it is, such as kills if it keeps data. */
import { CLIENTS } from "../nemesis/draw/fitted/profile.ts";
import { type FaultKind, familyOf } from "../nemesis/kinds/registry.ts";
import { type AddedKinds, isSpared } from "../nemesis/reach.ts";
import type { FaultPolicy, RestartTrial } from "../run/definition/fault-policy.ts";
import { type Definition, hasServers, namedKinds, nodesOf, PARTICIPANTS, type Server } from "./definition.ts";
import type { Faulted, Kills } from "./faults.ts";
import { isProvided, isRestarted } from "./provided-kinds.ts";

type Side = "servers" | "participants";

/** A node, or `CLIENTS` for all participants of a test with servers. `server` is undefined for participants. */
type Role = { readonly host: string; readonly side: Side; readonly server: Server | undefined };

/**
 * Returns the fault kinds that each host gets in addition to those in `declared`, and the programs whose kills a trial
 * must decide. Servers or participants get none if the test lists their faults explicitly.
 */
export function addedFaultsOf(
  definition: Faulted,
  kills: Kills,
  declared: FaultPolicy,
): Required<Pick<FaultPolicy, "addedKinds" | "trials">> {
  const { faults = {}, clocks } = definition;
  const roles = rolesOf(definition);
  const stepping = clocks === undefined && !kills.measuresTime ? { "clock-step": "always" } : {};
  const addedTo = (role: Role): [string, AddedKinds[string]] => {
    const ofOwn = !isProvided(role.server) && { "kill-child": "learned", ...stepping };
    const own = role.host === CLIENTS ? declared.clientKinds : declared.kinds;
    const isAdded = (kind: FaultKind): boolean => !own?.includes(kind) && !faults.except?.includes(kind);
    const all = faults[role.side] === undefined ? { ...crashesOf(definition, kills, role), ...ofOwn } : {};
    return [role.host, Object.fromEntries(Object.entries(all).filter(([kind]) => isAdded(kind as FaultKind)))];
  };
  const addedKinds: AddedKinds = Object.fromEntries(roles.map(addedTo));
  const isAdvisory = (["servers", "participants"] as const).some((side) => namedKinds(faults, side).includes("kill"));
  const open = roles.filter(({ host }) => addedKinds[host]!.kill === "learned");
  const trials = [...new Set(open.map(programOf))].map(
    (program): RestartTrial => ({
      hosts: open.flatMap((role) => (programOf(role) === program ? role.host : [])),
      isAdvisory,
    }),
  );
  return { addedKinds, trials };
}

/** Returns why the field `durable` would have no effect on the hosts that it names, or null if they are killed. */
export function durableProblem(definition: Faulted, { kinds, clientKinds, addedKinds }: FaultPolicy): string | null {
  const { durable = false } = definition;
  const isKilled = ({ host }: Role): boolean =>
    (addedKinds?.[host]?.kill !== undefined || (host === CLIENTS ? clientKinds : kinds)?.includes("kill") === true) &&
    !isKillSpared(definition, host);
  const named = rolesOf(definition).filter((role) => isDurable(definition, role));
  const spared = named.filter((role) => !isKilled(role));
  if (spared.length === 0 || (durable === true && spared.length < named.length)) return null;
  const hosts = spared.map(({ host }) => (host === CLIENTS ? "the participants" : host)).join(", ");
  return `needs kills of ${hosts}, but the test's faults or its guarantee rule them out. Remove one of the two.`;
}

/** Returns the entry under `untested:` for a workload that gets no clock steps because its guarantee is about time. */
export function unsteppedClocks({ faults = {}, clocks }: Faulted, { measuresTime }: Kills): { what: string }[] {
  const decided = [...namedKinds(faults, "servers"), ...namedKinds(faults, "participants"), ...(faults.except ?? [])];
  const isOpen = measuresTime && clocks === undefined && !decided.some((kind) => familyOf(kind) === "clock");
  return isOpen ? [{ what: 'steps of the wall clock ("clock-step" in faults.also)' }] : [];
}

/** Returns the hosts that the field `durable` exempts from keeping their data. */
export function volatileHosts(definition: Faulted): string[] {
  const roles = definition.durable === undefined ? [] : rolesOf(definition);
  return roles.flatMap((role) => (isDurable(definition, role) ? [] : hostsOf(definition, role.host)));
}

function crashesOf(definition: Faulted, kills: Kills, role: Role): AddedKinds[string] {
  const { faults = {}, durable } = definition;
  if (isProvided(role.server)) {
    if (isRestarted(role.server, definition)) return { kill: "always" };
    return isDurable(definition, role) ? { kill: "durable" } : {};
  }
  const mustLive = role.side === "participants" && kills.needsLiveParticipants;
  if (mustLive || faults.except?.includes("kill") || isKillSpared(definition, role.host)) return {};
  if (durable !== undefined) return isDurable(definition, role) ? { kill: "durable", "power-loss": "learned" } : {};
  // A host that must survive a power loss must also survive a kill.
  const kill = namedKinds(faults, role.side).includes("power-loss") ? "always" : "learned";
  return { kill, "power-loss": "learned" };
}

function isDurable({ durable = false }: Faulted, { host, side, server }: Role): boolean {
  if (typeof durable === "boolean") return durable && !isProvided(server);
  return durable.includes(host) || (side === "participants" && durable.includes(PARTICIPANTS));
}

function isKillSpared(definition: Faulted, role: string): boolean {
  return hostsOf(definition, role).every((host) => isSpared(definition.faults?.spared, "kill", host));
}

function hostsOf({ participants = 3 }: Faulted, role: string): string[] {
  return role === CLIENTS ? Array.from({ length: participants }, (_, i) => `c${i + 1}`) : [role];
}

function rolesOf(definition: Pick<Definition<never>, "server" | "servers" | "participants">): Role[] {
  const { server, servers } = definition;
  const participants = (host: string): Role => ({ host, side: "participants", server: undefined });
  if (!hasServers(definition)) return nodesOf(definition).map(participants);
  const ofServers = nodesOf(definition).map(
    (host): Role => ({ host, side: "servers", server: typeof servers === "object" ? servers[host] : server }),
  );
  return [...ofServers, participants(CLIENTS)];
}

/** Identifies a role's program. Servers with the same file or function are replicas, which a trial restarts together. */
function programOf({ server }: Role): unknown {
  return typeof server === "function" || server === undefined ? server : String(Object(server).file ?? server);
}
