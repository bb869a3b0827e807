/** Where replicas and leases should be. These functions only choose; each leader acts on its own ranges. */
import type { HostRandom } from "../../sim/host.ts";
import { type Descriptor, type Member, memberOn, type Place } from "./descriptor.ts";
import type { NodeStatus } from "./protocols.ts";

export type Move = { readonly add: Place | null; readonly remove: number };

export type Situation = {
  readonly descriptor: Descriptor;
  readonly nodes: readonly NodeStatus[];
  readonly random: Pick<HostRandom, "pick">;
};

export function isUsable({ isLive, isLeaving }: NodeStatus): boolean {
  return isLive && !isLeaving;
}

export function placeOf({ name, store }: NodeStatus): Place {
  return { node: name, store };
}

function vacanciesOf({ descriptor, nodes }: Situation): NodeStatus[] {
  return nodes.filter((node) => isUsable(node) && memberOn(descriptor, node.name) === undefined);
}

function meanOf(nodes: readonly NodeStatus[], count: "replicas" | "leases"): number {
  const usable = nodes.filter(isUsable);
  return usable.reduce((sum, node) => sum + node[count], 0) / usable.length;
}

/**
 * The change that a range needs most, if any. A member that is gone can never return, so it goes first, which also frees
 * its node. One that is dead or leaving stays until the range is complete without it.
 */
export function repairOf(
  situation: Situation,
  replicas: number,
  healthOf: (member: Member) => "up" | "dead" | "gone",
): Move | null {
  const { descriptor, nodes, random } = situation;
  const { members } = descriptor;
  const gone = members.find((member) => healthOf(member) === "gone");
  if (gone !== undefined) return { add: null, remove: gone.id };
  const unwanted =
    members.find((member) => healthOf(member) === "dead") ??
    members.find(({ node }) => nodes.some(({ name, isLeaving }) => isLeaving && name === node));
  if (members.length > replicas) return { add: null, remove: (unwanted ?? members.at(-1)!).id };
  if (members.length === replicas && unwanted === undefined) return null;
  const vacancies = vacanciesOf(situation);
  if (vacancies.length === 0) return null;
  // The emptier of two: many leaders choose at once, from the same counts.
  const a = random.pick(vacancies);
  const b = random.pick(vacancies);
  return { add: placeOf(a.replicas <= b.replicas ? a : b), remove: members.length < replicas ? 0 : unwanted!.id };
}

/** A move from a node with more replicas than the mean to one with fewer, if it narrows the gap between them. */
export function replicaMoveOf(situation: Situation): Move | null {
  const { descriptor, nodes, random } = situation;
  const mean = meanOf(nodes, "replicas");
  const holders = nodes.filter((node) => isUsable(node) && memberOn(descriptor, node.name) !== undefined);
  const [fullest] = holders.sort((a, b) => b.replicas - a.replicas);
  if (fullest === undefined || fullest.replicas <= mean) return null;
  const targets = vacanciesOf(situation).filter(({ replicas }) => replicas < mean && replicas + 2 <= fullest.replicas);
  if (targets.length === 0) return null;
  return { add: placeOf(random.pick(targets)), remove: memberOn(descriptor, fullest.name)!.id };
}

/**
 * The member that should take the lease from a node that holds `own` leases. A node above the rounded-up mean also gives
 * to one with just one fewer, which passes the surplus on to nodes that share no range with this one.
 */
export function leaseTargetOf({ descriptor, nodes, random }: Situation, self: string, own: number): Member | null {
  const countMax = own > Math.ceil(meanOf(nodes, "leases")) ? own - 1 : own - 2;
  const peers = nodes.filter((node) => node.name !== self && isUsable(node) && memberOn(descriptor, node.name));
  const least = Math.min(countMax, ...peers.map(({ leases }) => leases));
  const targets = peers.filter(({ leases }) => leases === least);
  return targets.length === 0 ? null : memberOn(descriptor, random.pick(targets).name)!;
}
