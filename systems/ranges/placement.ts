/**
 * Placement policy for replicas and leases. These functions only choose a move, and each leader carries it out for its
 * own range.
 */
import type { HostRandom } from "../../sim/host.ts";
import { type Descriptor, type Member, memberOn, type Place } from "./descriptor.ts";
import type { NodeStatus } from "./protocols.ts";

export type Move = { readonly add: Place | null; readonly remove: number };

export type PlacementInput = {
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

function candidateNodesOf({ descriptor, nodes }: PlacementInput): NodeStatus[] {
  return nodes.filter((node) => isUsable(node) && memberOn(descriptor, node.name) === undefined);
}

function meanOf(nodes: readonly NodeStatus[], count: "replicas" | "leases"): number {
  const usable = nodes.filter(isUsable);
  return usable.reduce((sum, node) => sum + node[count], 0) / usable.length;
}

/**
 * Returns the most urgent membership change for a range, or null. A member whose replica is lost ("gone") can never
 * return, so it is removed first, which also frees its node for a new replica. A dead or leaving member stays until the
 * range is fully replicated without it.
 */
export function repairOf(
  placementInput: PlacementInput,
  replicas: number,
  healthOf: (member: Member) => "up" | "dead" | "gone",
): Move | null {
  const { descriptor, nodes, random } = placementInput;
  const { members } = descriptor;
  const gone = members.find((member) => healthOf(member) === "gone");
  if (gone !== undefined) return { add: null, remove: gone.id };
  const unwanted =
    members.find((member) => healthOf(member) === "dead") ??
    members.find(({ node }) => nodes.some(({ name, isLeaving }) => isLeaving && name === node));
  if (members.length > replicas) return { add: null, remove: (unwanted ?? members.at(-1)!).id };
  if (members.length === replicas && unwanted === undefined) return null;
  const candidates = candidateNodesOf(placementInput);
  if (candidates.length === 0) return null;
  // Pick the emptier of two random nodes. Many leaders choose at once from the same counts, and would otherwise all
  // pick the same node.
  const a = random.pick(candidates);
  const b = random.pick(candidates);
  return { add: placeOf(a.replicas <= b.replicas ? a : b), remove: members.length < replicas ? 0 : unwanted!.id };
}

/**
 * Returns a move of one replica from a node with more replicas than the mean to a node with fewer, or null if no move
 * reduces the imbalance.
 */
export function replicaMoveOf(placementInput: PlacementInput): Move | null {
  const { descriptor, nodes, random } = placementInput;
  const mean = meanOf(nodes, "replicas");
  const holders = nodes.filter((node) => isUsable(node) && memberOn(descriptor, node.name) !== undefined);
  const [fullest] = holders.sort((a, b) => b.replicas - a.replicas);
  if (fullest === undefined || fullest.replicas <= mean) return null;
  const targets = candidateNodesOf(placementInput).filter(
    ({ replicas }) => replicas < mean && replicas + 2 <= fullest.replicas,
  );
  if (targets.length === 0) return null;
  return { add: placeOf(random.pick(targets)), remove: memberOn(descriptor, fullest.name)!.id };
}

/**
 * Returns the member that should take over a range's lease from this node, which holds `own` leases, or null. The
 * target normally has at least two leases fewer. A node above the rounded-up mean accepts a target with just one fewer,
 * so that the surplus can spread to nodes with which it shares no range.
 */
export function leaseTargetOf({ descriptor, nodes, random }: PlacementInput, self: string, own: number): Member | null {
  const countMax = own > Math.ceil(meanOf(nodes, "leases")) ? own - 1 : own - 2;
  const peers = nodes.filter((node) => node.name !== self && isUsable(node) && memberOn(descriptor, node.name));
  const least = Math.min(countMax, ...peers.map(({ leases }) => leases));
  const targets = peers.filter(({ leases }) => leases === least);
  return targets.length === 0 ? null : memberOn(descriptor, random.pick(targets).name)!;
}
