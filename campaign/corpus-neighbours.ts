/**
 * Neighbours of a kept failure: other schedules, and the same faults at slightly different moments or events. After a
 * change to the code, the recorded input often misses its bug by one draw or one event, and a neighbour finds it again.
 *
 * A neighbour must be an input that the system has to survive. So it has the settings, the operations and the faults of
 * its origin, and the script of a directed scenario keeps its times.
 */
import type { Fault, Plan } from "../nemesis/index.ts";
import { chaosEndUs, SETUP_US } from "../run/resolve.ts";
import type { RunInput } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import { Random } from "../sim/random.ts";
import { aimedAnew, anchoredFaults } from "./shrink/plans.ts";

/** A stored run of an entry, whose plan has been checked. `events` is the length of today's exact replay. */
export type Origin = { readonly input: RunInput; readonly isShrunk: boolean; readonly events: number };

/** The default number of neighbours for each entry. */
export const NEIGHBOURS_DEFAULT: number = 100;

type Move = {
  /** Where the faults strike: at the recorded event, at the first one from about its time on, or as first planned. */
  readonly aim: "recorded" | "anchored" | "anew";
  readonly isShifted: boolean;
  /** The share of the origin's events that keep their draws. */
  readonly keptShare: number;
};

/** Taken in turn, so that any budget tries all of them. */
const MOVES: readonly Move[] = [
  { aim: "anchored", isShifted: false, keptShare: 0 },
  { aim: "recorded", isShifted: true, keptShare: 7 / 8 },
  { aim: "anew", isShifted: false, keptShare: 0 },
  { aim: "anchored", isShifted: true, keptShare: 0 },
  { aim: "anew", isShifted: false, keptShare: 1 / 2 },
  { aim: "anew", isShifted: true, keptShare: 0 },
  { aim: "anchored", isShifted: true, keptShare: 3 / 4 },
];

const SHIFT_US_MAX = 50_000;
const SHIFT_EVENTS_MAX = 2;

/** The neighbour with this number, from 0 on. It depends on the arguments alone. There must be at least one origin. */
export function neighbourOf(origins: readonly Origin[], number: number, scenario: Scenario): RunInput {
  const ordered = origins.toSorted((x, y) => Number(y.isShrunk) - Number(x.isShrunk));
  const { input, events } = ordered[number % ordered.length]!;
  const move = MOVES[Math.floor(number / ordered.length) % MOVES.length]!;
  const seed = `${input.seed}~near/${number}`;
  const atEvent = 1 + Math.floor(move.keptShare * events);
  const earlier = (input.reseeds ?? []).filter((reseed) => reseed.atEvent < atEvent);
  const reseeded = { ...input, reseeds: [...earlier, { atEvent, seed }] };
  if (input.plan === undefined) return reseeded;
  const plan = input.plan as Plan;
  if (scenario.plan !== undefined) return { ...reseeded, plan: aimedAnew(plan) };
  const endUs = chaosEndUs(input.settings ?? {});
  return { ...reseeded, plan: movedPlan(plan, move, new Random(seed, "faults"), endUs) };
}

function movedPlan(plan: Plan, { aim, isShifted }: Move, random: Random, endUs: number): Plan {
  const faults = (aim === "anew" ? aimedAnew(plan) : plan).faults.map((fault) => {
    // The first anchored form has a time in place of the trigger, and would miss the event.
    const anchored = aim === "anchored" ? anchoredFaults(fault).slice(1) : [];
    const aimed = anchored.length === 0 ? fault : random.pick(anchored);
    return isShifted ? shifted(aimed, random, endUs) : aimed;
  });
  return { ...plan, faults };
}

/** A little earlier or later, and still within the time of faults. */
function shifted(fault: Fault, random: Random, endUs: number): Fault {
  const { atUs, when, struck } = fault;
  const byUs = random.logarithmic(1, SHIFT_US_MAX) * random.pick([-1, 1]);
  const time = (us: number): number => (us + byUs >= SETUP_US && us + byUs < endUs ? us + byUs : us);
  const count = (from: number): number => Math.max(1, from + random.between(-SHIFT_EVENTS_MAX, SHIFT_EVENTS_MAX));
  if (when === undefined) {
    const movedUs = time(struck?.timeUs ?? atUs ?? 0);
    return { ...fault, atUs: movedUs, ...(struck === undefined ? {} : { struck: { ...struck, timeUs: movedUs } }) };
  }
  const moved = { ...fault, when: { ...when, count: count(when.count) } };
  if (struck?.at === undefined) return moved;
  return { ...moved, struck: { ...struck, at: { ...struck.at, ordinal: count(struck.at.ordinal) } } };
}
