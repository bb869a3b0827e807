/**
 * Resolves the targets of a fault to hosts when the fault is injected. A target is a host name, a target that the
 * scenario defines, or one of these built-in targets:
 *
 * - all, clients: all nodes, or all clients.
 * - majority, minority: a random subset of the nodes.
 * - one: a random running node.
 * - another: a random running node that no earlier target of the fault selected.
 * - busiest: see busiest.ts.
 * - trigger: the host whose point fired the trigger.
 * - sender: the sender of the message that fired the trigger.
 *
 * Random choices are keyed by the fault's index, so they do not affect the choices of other faults.
 */
import { shuffled } from "../../sim/random.ts";
import { BUSIEST } from "./busiest.ts";
import { showValue } from "../issue.ts";
import type { LinkEntry } from "../kinds/fields.ts";

/** The built-in targets that resolve to randomly chosen hosts, which can differ each time. */
export const RANDOM_TARGETS: readonly string[] = ["majority", "minority", "one", "another"];

export const BUILT_IN_TARGETS: readonly string[] = ["all", "clients", ...RANDOM_TARGETS, BUSIEST];

export type TargetResolvers = Readonly<Record<string, () => readonly string[]>>;

export type TargetContext = {
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly targets: TargetResolvers;
  readonly groupMembers: (group: string) => readonly string[];
  readonly isUp: (host: string) => boolean;
  readonly busiest?: () => readonly string[];
  /** The sender of the message that fired the fault's trigger. */
  readonly sender?: string | null;
};

/** Returns a random integer from 0 to `bound` - 1. */
export type Pick = (bound: number) => number;

/** Returns the size of the largest minority of `count` nodes, but at least 1. */
export function minorityOf(count: number): number {
  return Math.max(1, Math.floor((count - 1) / 2));
}

export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** Returns the hosts to which a host name or a target resolves now. The list is empty if no host matches. */
export function resolveEntry(
  entry: string,
  named: readonly string[],
  triggerHost: string | null,
  context: TargetContext,
  pick: Pick,
): readonly string[] {
  const { nodes, clients } = context;
  if (nodes.includes(entry) || clients.includes(entry)) return [entry];
  const own = Object.hasOwn(context.targets, entry) ? context.targets[entry] : undefined;
  if (own !== undefined) return own();
  switch (entry) {
    case "all":
      return nodes;
    case "majority":
      return shuffled(nodes, pick).slice(0, majorityOf(nodes.length));
    case "minority":
      return shuffled(nodes, pick).slice(0, minorityOf(nodes.length));
    case "one":
      return pickOne(nodes.filter(context.isUp), pick);
    case "another":
      return pickOne(
        nodes.filter((node) => context.isUp(node) && !named.includes(node)),
        pick,
      );
    case "clients":
      return clients;
    case BUSIEST:
      return context.busiest?.() ?? [];
    case "trigger":
      return triggerHost === null ? [] : [triggerHost];
    case "sender":
      return typeof context.sender === "string" ? [context.sender] : [];
    default:
      return [];
  }
}

/**
 * Returns the distinct hosts of all the targets and groups. Returns null if any target or group matches no host now.
 */
export function resolveHosts(
  entries: readonly string[],
  groups: readonly string[],
  triggerHost: string | null,
  context: TargetContext,
  pick: Pick,
): readonly string[] | null {
  const hosts: string[] = [];
  const add = (more: readonly string[]): boolean => {
    for (const host of more) if (!hosts.includes(host)) hosts.push(host);
    return more.length > 0;
  };
  for (const entry of entries) if (!add(resolveEntry(entry, hosts, triggerHost, context, pick))) return null;
  for (const group of groups) if (!add(context.groupMembers(group))) return null;
  return hosts;
}

/**
 * Resolves links between targets to links between hosts. Returns null if a side of a link matches no host, or if both
 * sides match only the same host.
 */
export function resolveLinks(
  entries: readonly LinkEntry[],
  triggerHost: string | null,
  context: TargetContext,
  pick: Pick,
): readonly LinkEntry[] | null {
  const links: LinkEntry[] = [];
  for (const entry of entries) {
    const [left, right] = splitLink(entry);
    const from = resolveEntry(left, [], triggerHost, context, pick);
    const to = resolveEntry(right, from, triggerHost, context, pick);
    const found = pairsBetween(from, to).map(([a, b]) => `${a}>${b}`);
    if (found.length === 0) return null;
    for (const link of found) if (!links.includes(link)) links.push(link);
  }
  return links;
}

export function splitLink(entry: LinkEntry): readonly [from: string, to: string] {
  const [from, to] = entry.split(">");
  if (from === undefined || to === undefined)
    throw new RangeError(`${showValue(entry)} is not a link: write it as "n1>n2"`);
  return [from, to];
}

export function pairsBetween(from: readonly string[], to: readonly string[]): readonly (readonly [string, string])[] {
  return from.flatMap((a) => to.filter((b) => b !== a).map((b) => [a, b] as const));
}

function pickOne(items: readonly string[], pick: Pick): readonly string[] {
  return items.length === 0 ? [] : [items[pick(items.length)] as string];
}
