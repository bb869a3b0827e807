/**
 * Why a run failed: which faults it needs, the moment that decided it, and where it was first wrong.
 *
 * One schedule proves little: a fault that is taken away also moves what happens later. So each question is asked of
 * several futures (futures.ts).
 */
import { type FirstWrong, firstWrong } from "../../run/first-wrong.ts";
import type { Scenario } from "../../run/scenario.ts";
import { isFate } from "../../sim/fates.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import type { Failing } from "../shrink/failing.ts";
import type { Laboratory, RunsAs } from "../shrink/laboratory.ts";
import { type CurvePoint, type Decision, decide } from "./decision.ts";
import { type FaultAnswers, neededFaults } from "./faults.ts";
import { FUTURES, type Futures, futuresOf, Interrupted, type Share } from "./futures.ts";

/** Why a run failed, measured by running it under other schedules (docs/explaining.md). */
export type Explanation = FaultAnswers & {
  /** How many schedules fail with every fault present. */
  readonly whole: Share;
  /** If choices lose or delay individual messages: the failing share with and without those choices. */
  readonly messages?: { readonly with: Share; readonly without: Share };
  /** The failing share at each sampled event, in order, including the first and the last. */
  readonly curve: readonly CurvePoint[];
  /** Null if most schedules fail from the start, or if no single event made a clear difference. */
  readonly decision: Decision | null;
  /** Where the history first became invalid. Null for a monitor, whose violation is in the trace. */
  readonly wrong: FirstWrong | null;
};

/** The run to explain. */
export type Subject = {
  readonly scenario: Scenario;
  readonly as: RunsAs;
  readonly failing: Failing;
  readonly trace: readonly TraceRecord[];
};

/** When fewer fail from the start, one more or less is chance, and says nothing about a fault. */
const TELLING = 8;

/** Null when the laboratory was stopped before the end. */
export async function explain(laboratory: Laboratory, subject: Subject): Promise<Explanation | null> {
  try {
    return await explainBy(futuresOf(laboratory, subject.as, subject.failing), subject);
  } catch (error) {
    if (error instanceof Interrupted) return null;
    throw error;
  }
}

async function explainBy(futures: Futures, { scenario, failing, trace }: Subject): Promise<Explanation> {
  const { plan, choices } = failing.input;
  const { events } = failing.details.result;
  const whole = await futures({}, () => 1);
  const futuresAfter = (atEvent: number, round: number): Promise<Share> => futures({}, () => atEvent, round);
  const { curve, decision } = await decide(futuresAfter, whole, events, trace);
  // A rare failure has to be given what decided it. Without a fault that may come some events later: the futures begin
  // at different ones.
  const decided = whole.failed < TELLING && decision !== null ? decision.event + 1 : null;
  const begin = (i: number): number =>
    decided === null ? 1 : decided + Math.floor((i * (events - decided)) / FUTURES);
  const all = decided === null ? whole : await futures({}, begin);
  const answers = await neededFaults(plan, all, (changed) => futures({ plan: changed }, begin));
  const others = choices.filter((choice) => !isFate(choice));
  const messages =
    others.length === choices.length
      ? {}
      : { messages: { with: all, without: await futures({ choices: others }, begin) } };
  return { whole, curve, decision, ...answers, ...messages, wrong: firstWrong(scenario, failing.details) };
}
