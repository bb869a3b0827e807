/** The network, the disks, the clocks and the order of events that a run gets from its scenario and settings. */
import type { Control } from "../sim/control.ts";
import { STEADY_DISK } from "../sim/disk/options.ts";
import type { LinkProperties } from "../sim/net/properties.ts";
import type { Strategy } from "../sim/world.ts";
import { callSites } from "./place.ts";
import type { Run } from "./run.ts";
import type { Settings } from "./settings.ts";

/** Two change points over the events of a usual run (Burckhardt et al., ASPLOS 2010: most bugs need few). */
const PCT_DEPTH = 3;
const PCT_EVENTS = 15_000;
const SUPERVISOR_DELAY_US = 100_000;

/** Exponential around the setting, with one packet in a thousand in a tail as FoundationDB's simulator has it. */
export function linkOf({ latencyUs, isSteady }: Settings): Partial<LinkProperties> {
  if (isSteady) return { latency: { shape: "constant", minUs: latencyUs, meanUs: latencyUs } };
  const minUs = Math.ceil(latencyUs / 4);
  const tail = { tailPerMillion: 1_000, tailUsMax: Math.max(100_000, latencyUs * 4) };
  return { latency: { shape: "exponential", minUs, meanUs: Math.max(latencyUs, minUs), ...tail } };
}

function strategyOf({ ties, isFifo }: Settings): Strategy {
  if (isFifo) return "fifo";
  return ties === "pct" ? { pct: { depth: PCT_DEPTH, eventsExpected: PCT_EVENTS } } : "random";
}

type Environment = Omit<ConstructorParameters<typeof Control>[0], "engine">;

export function environmentOf({ scenario, input, context, options, limits }: Run): Environment {
  const { settings } = context;
  return {
    seed: input.seed,
    choices: input.choices,
    reseeds: input.reseeds,
    tape: input.tape,
    eventsMax: limits.eventsMax,
    strategy: strategyOf(settings),
    isSliced: settings.isSliced,
    isTracing: options.isTracing ?? false,
    isTracingContents: options.isTracingContents ?? false,
    callSite: callSites(),
    isDeepChecking: options.isDeepChecking ?? false,
    isBuggified: settings.isBuggified,
    supervisorDelayUs: SUPERVISOR_DELAY_US,
    network: scenario.network?.(context) ?? { link: linkOf(settings) },
    disk: {
      ...(settings.isSteady && settings.isSliced ? STEADY_DISK : {}),
      ...scenario.disk?.(context),
      ...options.disk,
    },
    clocks: { ...scenario.clocks?.(context), ...scenario.clockStart?.(context) },
  };
}
