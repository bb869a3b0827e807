/**
 * Draws pauses that begin inside a callback: after a Node guest has read its clock, or in one goroutine of a Go
 * program.
 */
import { CLOCK_POINT } from "../../sim/engine.ts";
import type { Fault } from "../plan.ts";
import { profileOf } from "./fitted/hosts.ts";
import { drawScaledUs, HALF, hostsFor, type Layer, rounds, throughout } from "./storms/rounds.ts";

/** Duration of the shortest pause: just enough for the next reading of `Date` to differ. */
export const TICK_US = 1_000;
const RUNS_PER_MILLION = 400_000;
const ROUNDS = { ticks: 40, clock: 6, goroutines: 12 };

export const callbackPauses: Layer = (random, stage) => {
  const hosts = hostsFor(stage, "pause").filter((host) => profileOf(stage, host).codePoints !== undefined);
  if (!random.chance(RUNS_PER_MILLION)) return [];
  const hasTicks = random.chance(HALF);
  return hosts.flatMap((target) => {
    const names = profileOf(stage, target).codePoints!; // `hosts` contains only hosts that have code points.
    const sort = names[0] !== CLOCK_POINT ? "goroutines" : hasTicks ? "ticks" : "clock";
    const lengthUs = (): number => Math.ceil((throughout(stage).forUs * hosts.length) / ROUNDS[sort]);
    return rounds(stage, lengthUs, ({ atUs: afterUs, forUs: roundUs }): Fault[] => {
      const timeoutUs = random.pick([stage.timeScaleUs, ...profileOf(stage, target).timeoutsUs]);
      const forUs =
        sort === "ticks"
          ? TICK_US
          : Math.min(drawScaledUs(random, { ...stage, timeScaleUs: timeoutUs }, 1.5, 4), roundUs);
      // Healing cannot end a pause inside a callback, so the pause must start early enough to end within the chaos
      // phase.
      const beforeUs = Math.min(afterUs + roundUs, stage.endUs - forUs);
      const name = names[random.logarithmic(1, names.length) - 1]!;
      const count = random.logarithmic(1, sort === "goroutines" ? 2 : 6);
      const when = { on: "code", name, target, count, afterUs, beforeUs } as const;
      return beforeUs > afterUs ? [{ kind: "pause", hosts: [target], when, forUs }] : [];
    });
  });
};
