/** Fits a generated plan to a program with its own time scale, so that faults outlast its timeouts and expiry times. */
import type { Random } from "../sim/random.ts";
import type { DrawContext } from "./kinds/record.ts";
import type { FaultKind } from "./kinds/registry.ts";
import type { Fault } from "./plan.ts";

export type Timing = {
  /** Timeouts and expiry times of the programs. Those that fit into the chaos phase are outlasted. */
  readonly timeoutsUs: readonly number[];
  /** The hosts that have these timeouts. Default: all nodes. */
  readonly hosts?: readonly string[];
  /** No fault is planned before this time, when the system has started. */
  readonly startUs?: number;
};

const STRETCHED: readonly FaultKind[] = ["pause", "partition"];
const SHORTEST_US = 10_000;
const OUTLASTING_COUNT = { min: 2, max: 4 };
const EXCESS_PER_MILLE = { min: 1_050, max: 1_500 };
/** A program is stopped at one of the next few responses or requests that it receives, in the middle of its work. */
const MESSAGES_MAX = 8;

/** Spreads the durations of pauses and partitions over all magnitudes, and adds some that outlast a timeout. */
export function fitted(
  random: Random,
  faults: readonly Fault[],
  timing: Timing,
  context: DrawContext,
  kinds: readonly FaultKind[],
): Fault[] {
  const spanUs = context.endUs - context.startUs;
  const longestUs = Math.max(SHORTEST_US, Math.floor(spanUs / 3));
  const durations = random.fork("durations");
  const stretched = faults.map((fault) =>
    STRETCHED.includes(fault.kind) ? { ...fault, forUs: durations.logarithmic(SHORTEST_US, longestUs) } : fault,
  );
  const allowed = STRETCHED.filter((kind) => kinds.includes(kind));
  const fitting = timing.timeoutsUs.filter((us) => us * 2 <= spanUs).sort((x, y) => y - x);
  if (allowed.length === 0 || fitting.length === 0) return stretched;
  const outlasting = Array.from({ length: random.between(OUTLASTING_COUNT.min, OUTLASTING_COUNT.max) }, (): Fault => {
    // The phase is this long because of the longest timeout.
    const timeoutUs = random.chance(600_000) ? fitting[0]! : random.pick(fitting);
    const forUs = Math.ceil((timeoutUs * random.between(EXCESS_PER_MILLE.min, EXCESS_PER_MILLE.max)) / 1000);
    const atUs = context.startUs + random.below(spanUs - forUs);
    const target = random.pick(timing.hosts ?? context.nodes);
    const { message } = context.points;
    const count = random.between(1, MESSAGES_MAX);
    const time =
      message.length === 0
        ? { atUs, forUs }
        : { when: { on: "message", name: random.pick(message), target, count, afterUs: atUs } as const, forUs };
    const isPause = allowed.includes("pause") && (allowed.length === 1 || random.chance(700_000));
    if (isPause) return { kind: "pause", hosts: [target], ...time };
    return { kind: "partition", shape: "isolate", hosts: [target], cutClients: context.nodes.length === 1, ...time };
  });
  return [...stretched, ...outlasting];
}
