/**
 * Neighbours of a kept failure: other schedules, and the same faults at slightly different moments or events. After a
 * change to the code, the recorded input often misses its bug by one draw or one event, and a neighbour finds it again.
 *
 * A neighbour must be an input that the system has to survive. So it has the operations and the faults of its origin, and
 * the script of a directed scenario keeps its times.
 */
import type { Fault, Plan } from "../../nemesis/index.ts";
import { movedTo } from "../../nemesis/execute/triggers.ts";
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { Random } from "../../sim/random.ts";
import { aimedAnew, anchoredFaults } from "../shrink/plans.ts";
import { isCorrection } from "../../run/definition/corrections.ts";
import { settingsSpec } from "../../run/settings.ts";

/** A stored run of an entry, whose plan has been checked. `events` is the length of today's exact replay. */
export type Origin = { readonly input: RunInput; readonly isShrunk: boolean; readonly events: number };

/** The default number of neighbours for each entry. */
export const NEIGHBOURS_DEFAULT: number = 100;

type Move = {
  /** When the faults are injected: at the recorded event, at the first one from about its time on, or as first planned. */
  readonly aim: "recorded" | "anchored" | "anew";
  /** Which faults move: each by itself, or all from one of them on, which keeps their distances. */
  readonly shift: "none" | "each" | "together";
  /** The share of the origin's events that keep their draws. */
  readonly keptShare: number;
};

type FaultTime = { readonly startUs: number; readonly endUs: number };

/** Taken in turn, so that any budget tries all of them. */
const MOVES: readonly Move[] = [
  { aim: "anchored", shift: "none", keptShare: 0 },
  { aim: "recorded", shift: "each", keptShare: 7 / 8 },
  { aim: "anew", shift: "none", keptShare: 0 },
  { aim: "anchored", shift: "together", keptShare: 0 },
  { aim: "anew", shift: "each", keptShare: 1 / 2 },
  { aim: "anew", shift: "together", keptShare: 0 },
  { aim: "anchored", shift: "each", keptShare: 3 / 4 },
];

/** From about one latency to about one timeout. */
const SHIFT_US_MIN = 1_000;
const SHIFT_US_MAX = 500_000;
const SHIFT_EVENTS_MAX = 2;
const NEAR = "~near/";

export function isNeighbour({ seed, reseeds = [] }: RunInput): boolean {
  return reseeds.some((each) => each.seed.startsWith(seed + NEAR));
}

/** The neighbour with this number, from 0 on. It depends on the arguments alone. There must be at least one origin. */
export function neighbourOf(origins: readonly Origin[], number: number, scenario: Scenario): RunInput {
  const ordered = origins.toSorted((x, y) => Number(y.isShrunk) - Number(x.isShrunk));
  const { input, isShrunk, events } = ordered[number % ordered.length]!;
  const move = MOVES[Math.floor(number / ordered.length) % MOVES.length]!;
  const seed = `${input.seed}${NEAR}${number}`;
  const atEvent = 1 + Math.floor(move.keptShare * events);
  const earlier = (input.reseeds ?? []).filter((reseed) => reseed.atEvent < atEvent);
  // Choices stay: in a shrunk run they stand for a fault, and one that no draw reaches has no effect.
  const reseeded = { ...withCorrections(input, scenario), reseeds: [...earlier, { atEvent, seed }] };
  if (input.plan === undefined) return reseeded;
  const plan = input.plan as Plan;
  const chaosUs = input.settings?.["chaosUs"];
  if (scenario.plan !== undefined || plan.faults.length === 0 || typeof chaosUs !== "number")
    return { ...reseeded, plan: aimedAnew(plan) };
  // Shrinking ends the faults right at the failure, which leaves no time for an event that comes later today.
  const addedUs = isShrunk && move.shift !== "none" ? SHIFT_US_MAX : 0;
  const settings = { ...reseeded.settings, chaosUs: chaosUs + addedUs };
  // A scenario's own timing may forbid early faults, and the first planned one is known to be late enough.
  const firstUs = Math.min(...aimedAnew(plan).faults.map(timeOf));
  const startUs = Math.max(SETUP_US, scenario.faults.timing === undefined ? 0 : firstUs);
  const window = { startUs, endUs: chaosEndUs(settings) };
  return { ...reseeded, settings, plan: movedPlan(plan, move, new Random(seed, "faults"), window) };
}

/** A neighbour has no digest to keep, so it runs with today's simulator and checks. */
function withCorrections(input: RunInput, scenario: Scenario): RunInput {
  const today = Object.entries(settingsSpec(scenario)).flatMap((it) => (isCorrection(...it) ? [[it[0], true]] : []));
  return input.settings ? { ...input, settings: { ...input.settings, ...Object.fromEntries(today) } } : input;
}

function movedPlan(plan: Plan, { aim, shift }: Move, random: Random, window: FaultTime): Plan {
  const drawUs = (): number => random.logarithmic(SHIFT_US_MIN, SHIFT_US_MAX) * random.pick([-1, 1]);
  const fromUs = timeOf(random.pick(plan.faults));
  const togetherUs = drawUs();
  const faults = (aim === "anew" ? aimedAnew(plan) : plan).faults.map((fault, i) => {
    // The first anchored form has a time in place of the trigger, and would miss the event.
    const anchored = aim === "anchored" ? anchoredFaults(fault).slice(1) : [];
    const aimed = anchored.length === 0 ? fault : random.pick(anchored);
    if (shift === "together" && timeOf(plan.faults[i]!) >= fromUs) return shifted(aimed, { byUs: togetherUs }, window);
    if (shift !== "each" || random.chance(500_000)) return shifted(aimed, {}, window);
    return shifted(aimed, { byUs: drawUs(), byEvents: random.between(-SHIFT_EVENTS_MAX, SHIFT_EVENTS_MAX) }, window);
  });
  return { ...plan, faults };
}

function timeOf({ struck, atUs, when }: Fault): number {
  return struck?.timeUs ?? atUs ?? when?.afterUs ?? 0;
}

/** A time that would leave the time of faults stays as it is. */
function shifted(fault: Fault, { byUs = 0, byEvents = 0 }, { startUs, endUs }: FaultTime): Fault {
  const { when, struck } = fault;
  const time = (us: number): number => (us + byUs >= startUs && us + byUs < endUs ? us + byUs : us);
  const count = (from: number): number => Math.max(1, from + byEvents);
  if (when === undefined) {
    const atUs = time(timeOf(fault));
    return { ...fault, atUs, ...(struck && { struck: { ...struck, timeUs: atUs } }) };
  }
  const trigger = when.afterUs === undefined ? when : movedTo(when, time(when.afterUs));
  const moved = { ...fault, when: { ...trigger, count: count(when.count) } };
  if (struck === undefined) return moved;
  // A fault waits for its recorded time, and would come too late for an event that is earlier today.
  const timeUs = Math.min(struck.timeUs, startUs);
  const at = struck.at && { at: { ...struck.at, ordinal: count(struck.at.ordinal) } };
  return { ...moved, struck: { ...struck, timeUs, ...at } };
}
