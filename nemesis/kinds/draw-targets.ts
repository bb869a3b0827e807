/** Draws the targets of generated faults: often the leader, rarely a majority. */
import type { Random } from "../../sim/random.ts";
import type { OnLinks, CommonFields } from "./fields.ts";
import type { DrawContext } from "./record.ts";

/** Returns the target "leader" if the scenario defines it, and `other` otherwise. */
export function leaderOr(context: DrawContext, other: string): string {
  return context.targets.includes("leader") ? "leader" : other;
}

/** Returns targets for a minority of the nodes that includes the leader. */
export function sideOfLeader(context: DrawContext): readonly string[] {
  const side = [leaderOr(context, "one")];
  for (let size = 3; size + 2 <= context.nodes.length; size += 2) side.push("another");
  return side;
}

/**
 * Draws the targets of a fault that affects one or a few hosts, as in Jepsen's analysis of NATS 2.12.1. `all` is the
 * percentage of faults that target every node.
 */
export function drawHosts(random: Random, context: DrawContext, { all }: { readonly all: number }): readonly string[] {
  const roll = random.below(100);
  if (roll < 75 || context.nodes.length === 1) return drawHost(random, context);
  if (roll < 85) return [leaderOr(context, "one"), "another"];
  if (roll < 93) return ["minority"];
  return roll < 93 + all ? ["all"] : ["majority"];
}

/**
 * Draws the target of a fault that affects one host at a time: the leader, a random node, or another target that the
 * scenario defines.
 */
export function drawHost(random: Random, context: DrawContext): readonly string[] {
  const roll = random.below(100);
  if (roll < 55) return [leaderOr(context, "one")];
  if (roll < 88 || context.targets.length === 0) return ["one"];
  return [random.pick(context.targets)];
}

/**
 * Draws the targets of a crash or a pause. A triggered fault usually targets the host that fired the trigger, and so
 * interrupts its work.
 */
export function drawCrashed(random: Random, context: DrawContext, time: CommonFields, all: number): readonly string[] {
  if (time.when !== undefined && random.chance(700_000)) return ["trigger"];
  return drawHosts(random, context, { all });
}

/** Draws the links of a network fault: all links, the links of some hosts, or one direction of one link. */
export function drawLinks(random: Random, context: DrawContext): OnLinks {
  const roll = random.below(100);
  if (roll < 35 || context.nodes.length === 1) return {};
  if (roll < 75) return { hosts: drawHost(random, context), direction: random.pick(["out", "in", "both"] as const) };
  if (roll < 90) return { links: [random.chance(500_000) ? "one>another" : `another>${leaderOr(context, "one")}`] };
  return { hosts: ["minority"], direction: random.pick(["out", "in", "both"] as const) };
}
