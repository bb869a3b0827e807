/**
 * Builds directed plans. A directed plan is a small plan that is certain to show the effect of one fault kind, on any
 * system that keeps its disk and its links busy.
 *
 * If the effect is visible only after a crash (a torn sector is seen after a power loss), the plan includes that crash.
 */
import type { Random } from "../../sim/random.ts";
import { directFault, type FaultKind, KINDS } from "../kinds/registry.ts";
import type { Fault, Plan } from "../plan.ts";

export type DirectedOptions = {
  /** The random stream from which the fault's target host is chosen. */
  readonly random: Random;
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly groups: readonly string[];
  readonly targets: readonly string[];
  /** When to inject the fault. */
  readonly atUs: number;
};

/**
 * Returns a small plan that makes this kind effective on a busy system. Throws RangeError for `group-crash` without
 * groups.
 */
export function directedPlan(kind: FaultKind, options: DirectedOptions): Plan {
  const { random, nodes, groups, targets, atUs } = options;
  const host = random.pick(nodes);
  const leader = targets.includes("leader") ? "leader" : host;
  const group = (): string => {
    const [first] = groups;
    if (first === undefined) throw new RangeError(`a ${kind} needs a group, and there is none`);
    return first;
  };
  return { format: 1, faults: [directFault(kind, atUs, { host, leader, group }), ...crashes(kind, atUs, host)] };
}

function crashes(kind: FaultKind, atUs: number, host: string): readonly Fault[] {
  const { shownBy } = KINDS[kind];
  if (shownBy === undefined) return [];
  if (shownBy === "crash") {
    // The boot after a kill reads back the page cache, and the boot after a power loss reads back the device.
    return [
      { kind: "kill", atUs: atUs + 250_000, forUs: 100_000, hosts: [host] },
      { kind: "power-loss", atUs: atUs + 600_000, forUs: 100_000, hosts: [host] },
    ];
  }
  // The power losses are triggered just before a sync, when sectors are dirty and can be torn.
  return [1, 2, 3, 4].map((count) => {
    const when = { on: "disk", name: "sync", target: host, count, afterUs: atUs + 200_000 * count } as const;
    return { kind: "power-loss", when, forUs: 50_000, hosts: ["trigger"] };
  });
}
