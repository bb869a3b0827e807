/**
 * The goal of a client that keeps reading from a node that is cut off, while others write elsewhere. A client that
 * writes soon notices that its node was replaced, so in these runs each client has its own mix of operations. A variant
 * of the storm "chase" draws the partitions.
 */
import type { CallRecord } from "../run/clients/call-records.ts";
import type { Goal } from "../run/goals/goal.ts";
import type { FaultPolicy } from "../run/definition/fault-policy.ts";
import { isOnInAnyPart } from "../run/definition/storm-settings.ts";
import type { ScenarioExtension } from "../run/scenario-extension.ts";
import type { Scenario } from "../run/scenario.ts";
import type { Combination, SettingsSpec } from "../run/settings.ts";
import type { Random } from "../sim/random.ts";
import { type Definition, nodesOf } from "./definition.ts";
import type { RunSizes } from "./load.ts";
import type { Step } from "./stress.ts";

export type Reading = {
  /** Returns a read in place of a planned operation. Absent if the workload checks no read during the faults. */
  readonly readFor?: (step: Step, random: Random) => Step;
};

/**
 * The chances per million, from which a client draws one, that it reads in place of a planned operation. They are high,
 * because a node that is cut off with a write in progress often stops serving reads.
 */
const READ_CHANCES = { first: [0, 500_000, 750_000], middle: [500_000, 750_000, 1_000_000] };

export function cutOffReader(
  definition: Definition<never>,
  { readFor, writes }: Reading & { readonly writes: readonly string[] },
  { faults, sizes, spec }: { faults: FaultPolicy; sizes: RunSizes; spec: SettingsSpec },
): ScenarioExtension {
  const isPossible = nodesOf(definition).length > 1 && definition.participants !== 1 && !definition.oneMachine;
  if (readFor === undefined || !isPossible || !faults.kinds.includes("partition")) return {};
  // Volleys are for whichever client is free, and the other two settings replace all faults.
  const excluded = ["hasVolleys", "hasBulk", "hasUnreliableNetwork"].filter((name) => name in spec);
  const requires: Combination = { storm: ["chase"], ...Object.fromEntries(excluded.map((name) => [name, [false]])) };
  const about = "a client only reads, and stays with a node that is cut off from the nodes and the other clients";
  return {
    settings: { hasCutOffReader: { kind: "boolean", truePerMillion: 80_000, inOlderRepros: false, requires, about } },
    goals: [
      {
        what: "reads from a node that is cut off, after writes elsewhere (more seeds)",
        settings: { hasCutOffReader: [true], hasFaults: [true] },
        prefers: { runSize: [sizes.medium], hasNoise: [false], hasLostReplies: [false] },
        reachedBy: hasReadAfterWrite(writes),
        fromRuns: [5, 13],
      },
    ],
  };
}

/** With `hasCutOffReader`, each client draws its own mix. The first always writes, and the last only reads. */
export function withOwnMixes(operations: Scenario["operations"], { readFor }: Reading): Scenario["operations"] {
  return (random, context) => {
    const planned = operations(random, context);
    if (readFor === undefined || context.settings["hasCutOffReader"] !== true) return planned;
    const draws = random.fork("mixes");
    const middle = context.clients.slice(2).map(() => draws.pick(READ_CHANCES.middle));
    const chances = [draws.pick(READ_CHANCES.first), ...middle, 1_000_000];
    return planned.map((each) => (draws.chance(chances[each.process]!) ? { ...each, ...readFor(each, draws) } : each));
  };
}

/**
 * The goal is reached if, within one partition, a write has begun, another client than the reader has then succeeded
 * with a call on that key, and the reader has read it afterwards. That call may be the write itself, or a read that
 * shows whether a write without an answer has taken effect. A history does not show which node a client has asked, so
 * this trusts the storm to have cut off the reader's node.
 */
function hasReadAfterWrite(writes: readonly string[]): NonNullable<Goal["reachedBy"]> {
  return ({ context: { settings, clients }, workload }, { windows }) =>
    isOnInAnyPart(settings, "hasCutOffReader") &&
    windows.some(({ kind, startUs, endUs }) => {
      const calls = workload.callRecords.filter((call) => call.startUs >= startUs && call.startUs < endUs);
      const written = new Set<unknown>();
      const confirmedUs = new Map<unknown, number>();
      const isLateRead = ({ operation: { f, key, process }, ...call }: CallRecord): boolean => {
        const sinceUs = confirmedUs.get(key) ?? Infinity;
        if (process === clients.length - 1) return sinceUs <= call.startUs;
        if (writes.some((it) => f.endsWith(it))) written.add(key);
        if (call.isOk && written.has(key)) confirmedUs.set(key, Math.min(sinceUs, call.endUs));
        return false;
      };
      return kind === "partition" && calls.some(isLateRead);
    });
}
