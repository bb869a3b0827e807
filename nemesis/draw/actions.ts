/** Calls of some of the programs' actions: at any time of the workload, and right before and after other faults. */
import type { Random } from "../../sim/random.ts";
import { BUSIEST } from "../execute/busiest.ts";
import type { Fault } from "../plan.ts";
import { isMesh, profileOf } from "./fitted/hosts.ts";
import type { Stage } from "./stage.ts";

const ENABLED_PER_MILLION = 800_000;
/** An action may also repair what a fault has broken. */
const NONE_PER_MILLION = 100_000;
const INSISTS_PER_MILLION = 333_000;
const COUNT_MAX = { alone: 24, atFaults: 12 };
/** From less than a message's latency to a usual timeout. */
const GAP_US = { min: 100, max: 300_000 };

export function drawActions(random: Random, stage: Stage, faults: readonly Fault[]): Fault[] {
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
  // An operator who insists meets what a failed attempt has left behind.
  const insists = random.fork("insists").chance(INSISTS_PER_MILLION);
  const length = insists ? 2 * COUNT_MAX.alone : random.logarithmic(2, COUNT_MAX.alone);
  const alone = Array.from({ length }, () => ({ atUs: random.between(startUs, busyUntilUs - 1) }));
  const chosen = random.shuffle([...faults]).slice(0, random.between(1, COUNT_MAX.atFaults));
  return [...alone, ...chosen.map(near)].map((time) => {
    const name = random.pick(names);
    const able = [...nodes, ...clients].filter((host) => namesOf(host).includes(name));
    const one = [random.pick(able)];
    // Many actions work only on a leader.
    const leader = isMesh(stage) && nodes.every((node) => able.includes(node)) ? [BUSIEST] : one;
    const calls = insists ? { hosts: able, retries: 2 } : { hosts: random.pick([one, leader, able]) };
    return { kind: "action", name, ...calls, ...time, forUs: 1 };
  });
}
