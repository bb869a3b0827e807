/**
 * The clock fault kinds. After a wall-clock fault is healed, the clock shows the time that it would have shown without
 * the fault.
 */
import { z } from "zod";
import type { WallFault } from "../../sim/clock.ts";
import type { ActiveFault } from "../../sim/kernel.ts";
import type { Random } from "../../sim/random.ts";
import { drawHosts } from "./draw-targets.ts";
import { count, type OnHosts, onHosts, type CommonFields } from "./fields.ts";
import { onePerMachine } from "./machines.ts";
import { type Complain, type Executor, type SimulatedCluster, type RecordsOf, usual, type Where } from "./record.ts";

export type ClockFaults = {
  "clock-step": OnHosts & { readonly byUs: number };
  "clock-drift": OnHosts & { readonly driftPpm: number };
  "clock-strobe": OnHosts & { readonly byUs: number; readonly periodUs: number };
  "clock-freeze": OnHosts;
  "clock-backward": OnHosts;
  "clock-rho": OnHosts & { readonly driftPpm: number };
  "clock-offset": OnHosts & { readonly byUs: number };
};

const ofWallClocks = {
  family: "clock",
  effective: "a program read a wrong time",
  harm: "passing",
  resource: "wall",
  fields: () => onHosts,
  frequency: usual(300),
} as const;

const ofOscillators = {
  ...ofWallClocks,
  effective: "a timer's deadline changed",
  resource: "drift",
  fields: () => ({ ...onHosts, driftPpm: z.int().min(-900_000).max(900_000) }),
} as const;

/**
 * Maximum size of a clock step: one hour. Jepsen steps clocks by up to 288 s, and an hour also covers a wrong time
 * zone.
 */
const STEP_US_MAX = 3_600_000_000;
const stepUs = (): z.ZodInt => z.int().min(-STEP_US_MAX).max(STEP_US_MAX);

export const clockKinds: RecordsOf<ClockFaults> = {
  "clock-step": {
    ...ofWallClocks,
    does: "Shifts the wall clock by `byUs`.",
    // Several steps may be active on one host, because their offsets add up.
    resource: null,
    fields: () => ({ ...onHosts, byUs: stepUs() }),
    check: checkStep,
    frequency: usual(400),
    draw: (random, context) => ({ hosts: drawHosts(random, context, { all: 2 }), byUs: drawStepUs(random) }),
    directed: () => ({ hosts: ["all"], byUs: 7_000_000, forUs: 1_000_000 }),
    inject: onWallClocks(({ byUs }, fault) => ({ kind: "step", byUs, fault })),
  },

  "clock-drift": {
    ...ofOscillators,
    does: "Makes both clocks run fast or slow, within the declared drift bound.",
    check: ({ driftPpm }, complain, { driftPpmMax }) => {
      if (Math.abs(driftPpm) <= driftPpmMax) return;
      const what = `${driftPpm} is beyond the declared bound of ${driftPpmMax} ppm.`;
      complain("driftPpm", what, "Use a clock-rho fault to exceed the bound.");
    },
    isPossible: ({ driftPpmMax }) => driftPpmMax > 0,
    draw: (random, context) => {
      const driftPpm = random.chance(500_000) ? context.driftPpmMax : -context.driftPpmMax;
      return { hosts: drawHosts(random, context, { all: 2 }), driftPpm };
    },
    directed: () => ({ hosts: ["all"], driftPpm: -150, forUs: 1_000_000 }),
    inject: drift,
  },

  "clock-strobe": {
    ...ofWallClocks,
    does: "Shifts the wall clock by `byUs` and back, every `periodUs`.",
    fields: () => ({ ...onHosts, byUs: stepUs(), periodUs: count.max(60_000_000) }),
    check: checkStep,
    draw: (random, context) => ({
      hosts: drawHosts(random, context, { all: 2 }),
      byUs: drawStepUs(random),
      periodUs: random.logarithmic(1_000, 1_000_000),
    }),
    directed: () => ({ hosts: ["all"], byUs: -2_000_000, periodUs: 30_000, forUs: 1_000_000 }),
    inject: onWallClocks(({ byUs, periodUs }, fault) => ({ kind: "strobe", byUs, periodUs, fault })),
  },

  "clock-freeze": {
    ...ofWallClocks,
    does: "Stops the wall clock.",
    draw: (random, context) => ({ hosts: drawHosts(random, context, { all: 2 }) }),
    directed: () => ({ hosts: ["all"], forUs: 1_000_000 }),
    inject: onWallClocks((_fault, fault) => ({ kind: "freeze", fault })),
  },

  "clock-backward": {
    ...ofWallClocks,
    does: "Runs the wall clock backwards at its normal rate.",
    draw: (random, context) => ({ hosts: drawHosts(random, context, { all: 2 }) }),
    directed: () => ({ hosts: ["all"], forUs: 1_000_000 }),
    inject: onWallClocks((_fault, fault) => ({ kind: "backward", fault })),
  },

  "clock-rho": {
    ...ofOscillators,
    does: "Makes both clocks drift beyond the declared bound.",
    draw: (random, context) => {
      const driftPpm = random.logarithmic(Math.max(1_000, 2 * context.driftPpmMax), 800_000);
      const signed = random.chance(500_000) ? driftPpm : -driftPpm;
      return { hosts: drawHosts(random, context, { all: 0 }), driftPpm: signed };
    },
    directed: ({ host }) => ({ hosts: [host], driftPpm: 300_000, forUs: 400_000 }),
    inject: drift,
  },

  "clock-offset": {
    ...ofWallClocks,
    does: "Puts the wall clock `byUs` beyond the declared bound on the offset.",
    isOptIn: true,
    resource: "own",
    fields: () => ({ ...onHosts, byUs: stepUs() }),
    check: checkStep,
    draw: (random, context) => {
      const byUs = random.logarithmic(10_000, 5_000_000);
      return { hosts: drawHosts(random, context, { all: 0 }), byUs: random.chance(500_000) ? byUs : -byUs };
    },
    directed: ({ host }) => ({ hosts: [host], byUs: -1_000_000, forUs: 1_000_000 }),
    inject: onWallClocks(({ byUs }, fault) => ({ kind: "offset", byUs, fault })),
  },
};

function checkStep({ byUs }: { readonly byUs: number }, complain: Complain): void {
  if (byUs === 0) complain("byUs", "0 moves no clock.");
}

/** Draws the size of a clock step, forwards or backwards, from Jepsen's range of 11 ms to 288 s. */
function drawStepUs(random: Random): number {
  const byUs = random.logarithmic(11_000, 288_000_000);
  return random.chance(500_000) ? byUs : -byUs;
}

function onWallClocks<Fault extends CommonFields>(
  wallFault: (fault: Fault, active: ActiveFault) => WallFault,
): Executor<Fault> {
  return (fault, { hosts }, active, { control }) => {
    const heals = onePerMachine(control, hosts).map((host) => control.addWallFault(host, wallFault(fault, active)));
    return () => {
      for (const heal of heals) heal();
    };
  };
}

function drift(
  { driftPpm }: { readonly driftPpm: number },
  { hosts }: Where,
  active: ActiveFault,
  { control }: SimulatedCluster,
): () => void {
  for (const host of hosts) control.setDrift(host, driftPpm, active);
  return () => {
    for (const host of hosts) control.setDrift(host, null, null);
  };
}
