/**
 * Selects the hosts on which a fault is injected, in three steps. It resolves the fault's targets to hosts, keeps the
 * hosts whose state permits the fault, and then keeps those that the fault budget allows.
 */
import { shuffled } from "../../sim/random.ts";
import { HarmBudget, type HarmOptions } from "./budget.ts";
import { Traffic } from "./busiest.ts";
import type { Hosts, Where } from "../kinds/record.ts";
import { familyOf, KINDS, laneOf } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import { hostsOf } from "../reach.ts";
import type { FaultStage } from "./stage.ts";
import type { Strike } from "./strike.ts";
import {
  type Pick,
  resolveEntry,
  resolveHosts,
  resolveLinks,
  type Surroundings,
  type TargetResolvers,
} from "./targets.ts";

export class TargetSelector {
  readonly budget: HarmBudget;
  readonly traffic: Traffic;
  readonly #stage: FaultStage;
  readonly #hosts: Hosts;
  readonly #targets: TargetResolvers;
  /**
   * The active fault that holds each exclusive per-host resource, by a key such as "n1/drift". A second fault that
   * needs the same resource must wait.
   */
  readonly #lanes: Map<string, Strike> = new Map();

  constructor(stage: FaultStage, hosts: Hosts, targets: TargetResolvers, harm: HarmOptions) {
    this.#stage = stage;
    this.#hosts = hosts;
    this.#targets = targets;
    this.budget = new HarmBudget(harm);
    this.traffic = new Traffic(hosts.nodes);
  }

  /** Returns the hosts whose points count towards a trigger with this target. Without a target, these are all nodes. */
  watched(target: string | undefined): readonly string[] {
    if (target === undefined) return this.#hosts.nodes;
    // Fast path, because this runs at every occurrence of the trigger's point: a scenario's target and a node's name
    // need no general resolution.
    const resolver = this.#targets[target];
    if (resolver !== undefined) return resolver();
    if (this.#hosts.nodes.includes(target)) return [target];
    return resolveEntry(
      target,
      [],
      null,
      this.#surroundings(() => true),
      () => 0,
    );
  }

  /**
   * Returns the hosts and links on which the fault can be injected now. Returns null if the fault must wait: a target
   * matches no host, no host's state permits the fault, or its recorded injection time has not come.
   */
  at(strike: Strike, triggerHost: string | null): Where | null {
    const where = this.#resolve(strike, triggerHost);
    if (where === null || where.hosts.length === 0) return where;
    const hosts = where.hosts.filter((host) => this.#canStrike(strike.fault, host));
    return hosts.length === 0 ? null : { ...where, hosts };
  }

  /**
   * Returns those of `hosts` on which the fault budget allows the fault. Permanent damage is charged to the budget only
   * for the returned hosts.
   */
  cover(fault: Fault, hosts: readonly string[]): readonly string[] {
    const { nodes } = this.#hosts;
    const covered: string[] = [];
    let room = this.budget.downMax - nodes.filter((node) => this.#stage.stateOf(node) !== "up").length;
    for (const host of hosts) {
      // A host that is already paused or down does not count against the limit on down nodes a second time.
      const takesRoom =
        familyOf(fault.kind) === "process" && nodes.includes(host) && this.#stage.stateOf(host) === "up";
      if (takesRoom && room <= 0) continue;
      if (this.budget.charge(fault, [host]).length === 0) continue;
      if (takesRoom) room--;
      covered.push(host);
    }
    return covered;
  }

  occupy(strike: Strike, hosts: readonly string[]): void {
    for (const host of hosts) {
      const lane = laneOf(strike.fault.kind, host);
      if (lane !== null) this.#lanes.set(lane, strike);
    }
  }

  release(strike: Strike): void {
    for (const [lane, holder] of this.#lanes) if (holder === strike) this.#lanes.delete(lane);
  }

  #resolve({ fault, index, sender }: Strike, triggerHost: string | null): Where | null {
    const { struck } = fault;
    if (struck !== undefined) {
      if (this.#stage.nowUs() < struck.timeUs) return null;
      return { hosts: struck.hosts, order: struck.order ?? [], links: struck.links ?? [] };
    }
    const pick = this.#stage.picker(index);
    const around = { ...this.#surroundings((host) => this.#isPickable(fault, host)), sender };
    const entries = hostsOf(fault) ?? [];
    const hosts = resolveHosts(entries, fault.groups ?? [], triggerHost, around, pick);
    const named = "links" in fault ? fault.links : undefined;
    const links = resolveLinks(named ?? [], triggerHost, around, pick);
    if (hosts === null || links === null) return null;
    const order = fault.kind === "partition" ? orderOf(fault, hosts, this.#hosts.nodes, pick) : [];
    return { hosts, order, links };
  }

  #canStrike(fault: Fault, host: string): boolean {
    const { strikesWhen } = KINDS[fault.kind];
    if (strikesWhen !== undefined && !strikesWhen.includes(this.#stage.stateOf(host))) return false;
    if (fault.kind === "action" && this.#stage.canAct?.(host, fault.name) !== true) return false;
    if (fault.kind === "upgrade") return this.#stage.versionOf?.(host) === (fault.to === "old" ? "new" : "old");
    const lane = laneOf(fault.kind, host);
    return lane === null || !this.#lanes.has(lane);
  }

  /**
   * True if a random target may resolve to this host: the host is not down, its state permits the fault, and the fault
   * budget allows it.
   */
  #isPickable(fault: Fault, host: string): boolean {
    const isRunning = this.#stage.stateOf(host) !== "down";
    return isRunning && this.#canStrike(fault, host) && this.budget.allows(fault, host);
  }

  #surroundings(isUp: (host: string) => boolean): Surroundings {
    return {
      ...this.#hosts,
      targets: this.#targets,
      groupMembers: (group) => this.#stage.groupMembers(group),
      isUp,
      busiest: () => this.traffic.busiest,
    };
  }
}

function orderOf(
  fault: Fault & { readonly kind: "partition" },
  hosts: readonly string[],
  nodes: readonly string[],
  pick: Pick,
): readonly string[] {
  if (fault.shape === "bridge") return shuffled(nodes, pick);
  if (fault.shape === "ring") return shuffled(hosts.length === 0 ? nodes : hosts, pick);
  return [];
}
