/**
 * Selects the hosts on which a fault is injected, in three steps. It resolves the fault's targets to hosts, keeps the
 * hosts whose state permits the fault, and then keeps those that the fault budget allows.
 */
import { shuffled } from "../../sim/random.ts";
import { FaultBudget, type BudgetOptions } from "./budget.ts";
import { Traffic } from "./busiest.ts";
import type { Hosts, Where } from "../kinds/record.ts";
import { familyOf, KINDS, resourceKeyOf } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import { hostsOf } from "../reach.ts";
import type { FaultStage } from "./stage.ts";
import type { FaultExecution } from "./fault-execution.ts";
import {
  type Pick,
  resolveEntry,
  resolveHosts,
  resolveLinks,
  type TargetContext,
  type TargetResolvers,
} from "./targets.ts";

export class TargetSelector {
  readonly budget: FaultBudget;
  readonly traffic: Traffic;
  readonly #stage: FaultStage;
  readonly #hosts: Hosts;
  readonly #targets: TargetResolvers;
  /**
   * The active fault that holds each exclusive per-host resource, by a key such as "n1/drift". A second fault that
   * needs the same resource must wait.
   */
  readonly #resourceHolders: Map<string, FaultExecution> = new Map();

  constructor(stage: FaultStage, hosts: Hosts, targets: TargetResolvers, limits: BudgetOptions) {
    this.#stage = stage;
    this.#hosts = hosts;
    this.#targets = targets;
    this.budget = new FaultBudget(limits);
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
      this.#targetContext(() => true),
      () => 0,
    );
  }

  /**
   * Returns the hosts and links on which the fault can be injected now. Returns null if the fault must wait: a target
   * matches no host, no host's state permits the fault, or its recorded injection time has not come.
   */
  at(execution: FaultExecution, triggerHost: string | null): Where | null {
    const where = this.#resolve(execution, triggerHost);
    if (where === null || where.hosts.length === 0) return where;
    const hosts = where.hosts.filter((host) => this.#canInject(execution.fault, host));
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

  occupy(execution: FaultExecution, hosts: readonly string[]): void {
    for (const host of hosts) {
      const resource = this.#resourceKeyOf(execution.fault, host);
      if (resource !== null) this.#resourceHolders.set(resource, execution);
    }
  }

  release(execution: FaultExecution): void {
    for (const [resource, holder] of this.#resourceHolders)
      if (holder === execution) this.#resourceHolders.delete(resource);
  }

  #resolve({ fault, index, sender }: FaultExecution, triggerHost: string | null): Where | null {
    const { struck } = fault;
    if (struck !== undefined) {
      if (this.#stage.nowUs() < struck.timeUs) return null;
      return { hosts: struck.hosts, order: struck.order ?? [], links: struck.links ?? [] };
    }
    const pick = this.#stage.picker(index);
    const context = { ...this.#targetContext((host) => this.#isPickable(fault, host)), sender };
    const entries = hostsOf(fault) ?? [];
    const hosts = resolveHosts(entries, fault.groups ?? [], triggerHost, context, pick);
    const named = "links" in fault ? fault.links : undefined;
    const links = resolveLinks(named ?? [], triggerHost, context, pick);
    if (hosts === null || links === null) return null;
    const order = fault.kind === "partition" ? orderOf(fault, hosts, this.#hosts.nodes, pick) : [];
    return { hosts, order, links };
  }

  #canInject(fault: Fault, host: string): boolean {
    const { hostStates } = KINDS[fault.kind];
    const hasPower = fault.kind === "power-loss" && this.#stage.isBetweenBoots?.(host) === true;
    if (hostStates !== undefined && !hostStates.includes(this.#stage.stateOf(host)) && !hasPower) return false;
    if (fault.kind === "action" && this.#stage.canAct?.(host, fault.name) !== true) return false;
    if (fault.kind === "upgrade") return this.#stage.versionOf?.(host) === (fault.to === "old" ? "new" : "old");
    const resource = this.#resourceKeyOf(fault, host);
    return resource === null || !this.#resourceHolders.has(resource);
  }

  /**
   * Returns a key for the resource that the fault occupies on this host, such as its disk or its clock, or null if it
   * occupies none. Hosts on one machine share a disk and a clock, and so get the same key.
   */
  #resourceKeyOf({ kind }: Fault, host: string): string | null {
    const isOfMachine = familyOf(kind) === "disk" || familyOf(kind) === "clock";
    return resourceKeyOf(kind, isOfMachine ? (this.#stage.machineOf?.(host) ?? host) : host);
  }

  /**
   * True if a random target may resolve to this host: the host is not down, its state permits the fault, and the fault
   * budget allows it.
   */
  #isPickable(fault: Fault, host: string): boolean {
    const isRunning = this.#stage.stateOf(host) !== "down";
    return isRunning && this.#canInject(fault, host) && this.budget.allows(fault, host);
  }

  #targetContext(isUp: (host: string) => boolean): TargetContext {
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
