/**
 * Draws calls of the programs' actions (such as a compaction), at random times and just before or after other faults.
 */
import type { Random } from "../../sim/random.ts";
import { BUSIEST } from "../../nemesis/execute/busiest.ts";
import type { Fault } from "../../nemesis/plan.ts";
import { isMesh, profileOf } from "../../nemesis/draw/fitted/hosts.ts";
import type { Stage } from "../../nemesis/draw/stage.ts";
import type { AddedPattern } from "../../nemesis/draw/patterns.ts";

const ENABLED_PER_MILLION = 800_000;
/** Chance that a plan calls no action, because an action may repair what a fault has broken and so hide a bug. */
const NONE_PER_MILLION = 100_000;
const RETRIES_PER_MILLION = 333_000;
const COUNT_MAX = { alone: 24, atFaults: 12 };
/**
 * Time between an action and the fault that it accompanies: from less than a message's latency to a typical timeout.
 */
const GAP_US = { min: 100, max: 300_000 };

export const ACTIONS: AddedPattern = {
  name: "actions",
  before: "quiet-period",
  needs: (it) => it.hasActions,
  draw: drawActions,
};

function drawActions(random: Random, stage: Stage, faults: readonly Fault[]): Fault[] {
  const { nodes, clients, startUs, busyUntilUs, endUs } = stage;
  const namesOf = (host: string): readonly string[] => profileOf(stage, host).actions ?? [];
  const names = [...new Set([...nodes, ...clients].flatMap(namesOf))].filter(() => random.chance(ENABLED_PER_MILLION));
  if (names.length === 0 || random.chance(NONE_PER_MILLION)) return [];
  const near = ({ atUs = 0, when, forUs }: Fault): Pick<Fault, "atUs" | "when"> => {
    const gapUs = random.logarithmic(GAP_US.min, GAP_US.max);
    const shiftUs = random.pick([-gapUs, -gapUs, gapUs, forUs + gapUs]);
    if (when !== undefined) return { when: { ...when, delayUs: Math.max(0, (when.delayUs ?? 0) + shiftUs) } };
    return { atUs: Math.max(startUs, Math.min(endUs - 1, atUs + shiftUs)) };
  };
  // Some plans act like a persistent operator, who calls actions often, on all hosts and with retries. A retry then
  // runs into the state that a failed attempt left behind.
  const hasRetries = random.fork("insists").chance(RETRIES_PER_MILLION);
  const length = hasRetries ? 2 * COUNT_MAX.alone : random.logarithmic(2, COUNT_MAX.alone);
  const alone = Array.from({ length }, () => ({ atUs: random.between(startUs, busyUntilUs - 1) }));
  const chosen = random.shuffle([...faults]).slice(0, random.between(1, COUNT_MAX.atFaults));
  return [...alone, ...chosen.map(near)].map((time) => {
    const name = random.pick(names);
    const able = [...nodes, ...clients].filter((host) => namesOf(host).includes(name));
    const one = [random.pick(able)];
    // Many actions work only on the leader. In a fully connected cluster, the busiest node is taken to be the leader.
    const leader = isMesh(stage) && nodes.every((node) => able.includes(node)) ? [BUSIEST] : one;
    const calls = hasRetries ? { hosts: able, retries: 2 } : { hosts: random.pick([one, leader, able]) };
    return { kind: "action", name, ...calls, ...time, forUs: 1 };
  });
}
