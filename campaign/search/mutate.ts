/**
 * Mutates the input of a run for the guided search. A child keeps its parent's seed, so the two runs are identical up
 * to the first change. The changes are made at one moment, the branch point, at which the parent reached a rare state.
 *
 * A child must be an input that the system has to survive. So new faults come from plans that the scenario itself
 * generates, and operations change only their timing, because checkers rely on what a workload writes.
 */
import type { Fault } from "../../nemesis/index.ts";
import { movedTo } from "../../nemesis/execute/triggers.ts";
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import { contextOf, resolvePlan, type WholeInput } from "../../run/resolve.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Settings } from "../../run/settings.ts";
import { PURPOSE } from "../../sim/kernel.ts";
import type { Random } from "../../sim/random.ts";

export type MutationContext = {
  readonly scenario: Scenario;
  readonly random: Random;
  /** The event of the parent run after which the child diverges (the branch point). `timeUs` is its virtual time. */
  readonly event: number;
  readonly timeUs: number;
  /** The approximate number of datagrams that the parent run had sent by `timeUs`. */
  readonly messages: number;
};

type Mutation = (input: WholeInput, context: MutationContext) => WholeInput;

/** The mutations to pick from. Those that add or replace faults are listed twice, to make them twice as likely. */
const MUTATIONS: readonly Mutation[] = [addFault, addFault, splice, splice, heal, retime, delayMessages];

/** Maximum number of faults in a mutated plan. Otherwise faults would accumulate until no operation completes. */
const FAULTS_MAX = 40;
const CHOICES_MAX = 64;

/**
 * Applies one to three random mutations to an input. A scenario with its own plan is only reseeded, because its plan
 * and workload define the test.
 */
export function mutate(parent: WholeInput, context: MutationContext): WholeInput {
  const { scenario, random } = context;
  if (scenario.plan !== undefined) return reseed(parent, context);
  let child = parent;
  for (let left = random.between(1, 3); left > 0; left--) child = random.pick(MUTATIONS)(child, context);
  // Always reseed, because the mutations may have changed nothing, and repeating the parent would waste a run.
  return reseed(child, context);
}

/** Adds one fault shortly after `context.timeUs`. */
function addFault(input: WholeInput, context: MutationContext): WholeInput {
  const drawn = drawFaults(input, context);
  if (drawn.length === 0) return input;
  const fault = context.random.pick(drawn);
  const endUs = chaosEndUs(input.settings);
  const atUs = Math.min(Math.max(SETUP_US, context.timeUs + context.random.logarithmic(1, 20_000)), endUs - 1);
  const time = fault.when === undefined ? { atUs } : { when: movedTo(fault.when, atUs) };
  return withFaults(input, [...input.plan.faults, { ...fault, ...time, forUs: Math.min(fault.forUs, endUs - atUs) }]);
}

/** Replaces the faults after `context.timeUs` with those of a newly generated plan. */
function splice(input: WholeInput, context: MutationContext): WholeInput {
  const isBefore = (fault: Fault): boolean => (fault.atUs ?? fault.when?.afterUs ?? 0) <= context.timeUs;
  const later = drawFaults(input, context).filter((fault) => !isBefore(fault));
  return withFaults(input, [...input.plan.faults.filter(isBefore), ...later]);
}

/** Picks a fault that is active at `timeUs`, and ends it at that time. */
function heal(input: WholeInput, { random, timeUs }: MutationContext): WholeInput {
  const { faults } = input.plan;
  const active = faults.filter(({ atUs, forUs }) => atUs !== undefined && atUs <= timeUs && timeUs < atUs + forUs);
  if (active.length === 0) return input;
  const fault = random.pick(active);
  return withFaults(input, faults.with(faults.indexOf(fault), { ...fault, forUs: timeUs - fault.atUs! + 1 }));
}

/** Speeds up or slows down one client process, changing only operations that cannot start before `timeUs`. */
function retime(input: WholeInput, { random, timeUs }: MutationContext): WholeInput {
  if (input.workload.length === 0) return input;
  const { process } = random.pick(input.workload);
  const isHurried = random.chance(500_000);
  let thoughtUs = 0;
  const workload = input.workload.map((op) => {
    if (op.process !== process) return op;
    const isLater = thoughtUs >= timeUs;
    thoughtUs += op.afterUs;
    if (!isLater) return op;
    return { ...op, afterUs: isHurried ? Math.floor(op.afterUs / 4) : op.afterUs + random.below(10_000) };
  });
  return { ...input, workload };
}

/** Gives a few consecutive datagrams on one link the maximum latency. */
function delayMessages(input: WholeInput, { scenario, random, messages }: MutationContext): WholeInput {
  const { nodes, clients } = contextOf(input.settings as Settings, scenario);
  const from = random.pick(nodes);
  const peers = nodes.length > 1 ? nodes.filter((node) => node !== from) : clients;
  if (messages === 0 || peers.length === 0 || input.choices.length >= CHOICES_MAX) return input;
  const link = `net/${from}>${random.pick(peers)}`;
  const first = Math.floor(messages / (nodes.length * peers.length));
  const choices = Array.from({ length: random.between(1, 4) }, (_, i) => ({
    at: `${link}#${first + i}:${PURPOSE.netLatency}`,
    bits: 0xffff_ffff,
  })).filter(({ at }) => !input.choices.some((held) => held.at === at));
  return { ...input, choices: [...input.choices, ...choices] };
}

/** Reseeds the run after `event`, so that all later random outcomes are drawn again. */
function reseed(input: WholeInput, { random, event }: MutationContext): WholeInput {
  const earlier = input.reseeds.filter(({ atEvent }) => atEvent <= event);
  return { ...input, reseeds: [...earlier, { atEvent: event + 1, seed: String(random.uint32()) }] };
}

function drawFaults({ settings }: WholeInput, { scenario, random }: MutationContext): readonly Fault[] {
  return resolvePlan(scenario, { seed: String(random.uint32()), settings }).faults;
}

function withFaults(input: WholeInput, faults: readonly Fault[]): WholeInput {
  const isTooMany = faults.length > Math.max(FAULTS_MAX, input.plan.faults.length);
  // Reject a plan that loses its upgrade fault, because a run of an upgrade test cannot pass without an upgrade.
  const losesUpgrade = hasUpgrade(input.plan.faults) && !hasUpgrade(faults);
  return isTooMany || losesUpgrade ? input : { ...input, plan: { format: 1, faults } };
}

function hasUpgrade(faults: readonly Fault[]): boolean {
  return faults.some((fault) => fault.kind === "upgrade" && fault.to !== "old");
}
