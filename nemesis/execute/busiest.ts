/**
 * The name of the target `busiest`: the node that received the most of the recent messages. That is usually the leader,
 * primary or coordinator, so the scenario need not identify that role. A node reaches the trigger state `busiest` when
 * it becomes this target.
 */
import type { Fault } from "../plan.ts";

export const BUSIEST = "busiest";

/**
 * Size of the window of recent messages, per node in the cluster. It covers only a few rounds of messages, so that a
 * new leader is noticed soon.
 */
const MESSAGES_PER_NODE = 8;
/**
 * How many more messages than the current busiest node a node must have received to replace it. The margin keeps
 * equally busy nodes from alternating.
 */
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

  /** The busiest node as a list of one name, or an empty list before the first message. */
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

/**
 * True if the fault uses `busiest` as a target or as a trigger state. Messages are counted only if the plan has such a
 * fault.
 */
export function namesBusiest(fault: Fault): boolean {
  const hosts = "hosts" in fault ? (fault.hosts ?? []) : [];
  const links = "links" in fault ? (fault.links ?? []) : [];
  const state = fault.when?.on === "state" ? fault.when.name : null;
  return [...hosts, ...links.flatMap((link) => link.split(">")), fault.when?.target, state].includes(BUSIEST);
}
