/** Whom drawn faults strike: often the leader, rarely a majority. */
import type { Random } from "../../sim/random.ts";
import type { OnLinks, CommonFields } from "./fields.ts";
import type { DrawContext } from "./record.ts";

/** The leader, if the scenario can say who it is. */
export function leaderOr(context: DrawContext, other: string): string {
  return context.targets.includes("leader") ? "leader" : other;
}

/** The leader with fewer than half of the nodes. */
export function sideOfLeader(context: DrawContext): readonly string[] {
  const side = [leaderOr(context, "one")];
  for (let size = 3; size + 2 <= context.nodes.length; size += 2) side.push("another");
  return side;
}

/**
 * For what strikes one or a few hosts, as in Jepsen's analysis of NATS 2.12.1. `all` is how many in a hundred strike
 * every node.
 */
export function drawHosts(random: Random, context: DrawContext, { all }: { readonly all: number }): readonly string[] {
  const roll = random.below(100);
  if (roll < 75 || context.nodes.length === 1) return drawHost(random, context);
  if (roll < 85) return [leaderOr(context, "one"), "another"];
  if (roll < 93) return ["minority"];
  return roll < 93 + all ? ["all"] : ["majority"];
}

/** For what strikes only one host at a time: the leader, any node, or whatever else the scenario can name. */
export function drawHost(random: Random, context: DrawContext): readonly string[] {
  const roll = random.below(100);
  if (roll < 55) return [leaderOr(context, "one")];
  if (roll < 88 || context.targets.length === 0) return ["one"];
  return [random.pick(context.targets)];
}

/** For crashes and pauses: a trigger mostly strikes the host that it watched, in the middle of what it was doing. */
export function drawCrashed(random: Random, context: DrawContext, time: CommonFields, all: number): readonly string[] {
  if (time.when !== undefined && random.chance(700_000)) return ["trigger"];
  return drawHosts(random, context, { all });
}

/** Links of a network fault: all of them, those of some hosts, or one direction of one link. */
export function drawLinks(random: Random, context: DrawContext): OnLinks {
  const roll = random.below(100);
  if (roll < 35 || context.nodes.length === 1) return {};
  if (roll < 75) return { hosts: drawHost(random, context), direction: random.pick(["out", "in", "both"] as const) };
  if (roll < 90) return { links: [random.chance(500_000) ? "one>another" : `another>${leaderOr(context, "one")}`] };
  return { hosts: ["minority"], direction: random.pick(["out", "in", "both"] as const) };
}
