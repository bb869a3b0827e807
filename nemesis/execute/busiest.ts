/**
 * The target `busiest`: the node that received most of the latest messages. In a system with a leader, a primary or a
 * coordinator, that is usually the one, and the scenario need not say so. The state `busiest` occurs on a node when it
 * takes that place.
 */
import type { Fault } from "../plan.ts";

export const BUSIEST = "busiest";

/** Messages for each node that are remembered: a few rounds, so that a new leader is noticed soon. */
const MESSAGES_PER_NODE = 8;
/** How many messages a node must be ahead to become the busiest, so that equals do not alternate. */
const LEAD = 3;

export class Traffic {
  /** For each node, how many of the latest messages it received. */
  readonly #counts: Map<string, number>;
  /** The receivers of the latest messages, oldest first. */
  readonly #receivers: string[] = [];
  #busiest: string | null = null;

  constructor(nodes: readonly string[]) {
    this.#counts = new Map(nodes.map((node) => [node, 0]));
  }

  /** Empty before the first message. */
  get busiest(): readonly string[] {
    return this.#busiest === null ? [] : [this.#busiest];
  }

  /** Counts a message, and returns whether it made its receiver the busiest node. */
  received(host: string): boolean {
    const counts = this.#counts;
    if (!counts.has(host)) return false;
    const add = (node: string, change: number): void => void counts.set(node, counts.get(node)! + change);
    add(host, 1);
    if (this.#receivers.push(host) > MESSAGES_PER_NODE * counts.size) add(this.#receivers.shift()!, -1);
    if (this.#busiest !== null && counts.get(host)! < counts.get(this.#busiest)! + LEAD) return false;
    this.#busiest = host;
    return true;
  }
}

/** Whether the fault needs the target or the state. Messages are counted only for a plan with such a fault. */
export function namesBusiest(fault: Fault): boolean {
  const hosts = "hosts" in fault ? (fault.hosts ?? []) : [];
  const links = "links" in fault ? (fault.links ?? []) : [];
  const state = fault.when?.on === "state" ? fault.when.name : null;
  return [...hosts, ...links.flatMap((link) => link.split(">")), fault.when?.target, state].includes(BUSIEST);
}
