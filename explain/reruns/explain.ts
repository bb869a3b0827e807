/**
 * Why a run failed: which faults it needs, the moment that decided it, and where it was first wrong.
 *
 * One schedule proves little: a fault that is taken away also moves what happens later. So each question is asked of
 * several futures (futures.ts). The futures of a rare failure keep the start of the original run. Removing a fault
 * shifts that start, so they are also run with a no-op in the fault's place, and both tests must agree. If too few
 * futures fail for a comparison, the original run is repeated without the fault (without.ts), and that decides.
 */
import type { Plan } from "../../nemesis/index.ts";
import { type FirstWrong, firstWrong } from "../../run/verdict/first-wrong.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Settings } from "../../run/settings.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { isFate } from "../../sim/fates.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { type Failing, withFaults } from "../../campaign/shrink/failing.ts";
import type { BatchRunner, RunsAs } from "../../campaign/shrink/batch-runner.ts";
import { type CurvePoint, type Decision, decide, type FuturesAfter, LOOK_FUTURES, rerunsToDecide } from "./decision.ts";
import { type FaultAnswers, neededFaults } from "./faults.ts";
import { type Effort, Futures, Interrupted, type RerunOptions, type Share, UNMEASURED } from "./futures.ts";
import { isTelling } from "./without.ts";

/** Why a run failed, measured by running it under other schedules (docs/campaigns/explaining.md). */
export type Explanation = FaultAnswers & {
  /** How many schedules fail with every fault that was injected before the violation. */
  readonly whole: Share;
  /** If choices lose or delay individual messages: the failing share with and without those choices. */
  readonly messages?: { readonly with: Share; readonly without: Share };
  /** The failing share at each sampled event, in order, including the first and the last. */
  readonly curve: readonly CurvePoint[];
  /** Null if most schedules fail from the start, or if no single event made a clear difference. */
  readonly decision: Decision | null;
  /** Where the history first became invalid. Null for a monitor, whose violation is in the trace. */
  readonly wrong: FirstWrong | null;
  /** The same input fails in the same way without any of its faults. */
  readonly needsNoFault?: boolean;
  /** The seed with which a control run of the campaign violated the same property without any fault. */
  readonly controlSeed?: string;
  /** How many reruns were made. A share that was too costly to measure, or could not tell anything, is 0 of 0. */
  readonly effort?: Effort;
  /** What the text says below the violated property, sentence by sentence and step by step. */
  readonly story?: readonly StoryLine[];
};

export type StoryLine = {
  /** "fault": what the failure needs. "step": what a host did. "end": where a stalled run stands. "note": the rest. */
  readonly part: "fault" | "step" | "end" | "note";
  readonly text: string;
  /** Where the line is in the trace; null for a sentence about the whole run. */
  readonly step: {
    readonly event: number;
    readonly timeUs: number;
    /** Why the step stands out, such as "violation"; empty for most. */
    readonly mark: string;
    /** "file:line" of the code under test that observed, sent or logged it. Absent where that is not known. */
    readonly source?: string;
    /** For a guest, the calls of its libraries at this step, the innermost first: "name (file:line)". */
    readonly calls?: readonly string[];
    /** With `calls`: the step is a message. Otherwise a library has called back or logged. */
    readonly isSent?: boolean;
  } | null;
};

/** The run to explain. */
export type Subject = {
  readonly scenario: Scenario;
  readonly as: RunsAs;
  readonly failing: Failing;
  readonly trace: readonly TraceRecord[];
};

/** When a smaller share fails from the start, one more or less is chance, and says nothing about a fault. */
const TELLING = 0.4;

/** The search for the deciding event takes the most reruns, and often finds none. */
const SEARCH_SHARE = 0.4;

/** A run that goes on for longer after its faults is waiting for a deadline. */
const RECOVERY_US = 2_000_000;

/** Null when the batch runner was stopped before the end. */
export async function explain(
  batchRunner: BatchRunner,
  subject: Subject,
  options: RerunOptions = {},
): Promise<Explanation | null> {
  // A fault that came after the violation, or never, is no cause. In a rerun, it could stand in for the one that is.
  const { input, details } = subject.failing;
  const faults = input.plan.faults.map((fault) =>
    fault.struck && fault.struck.timeUs <= (violationUs(details) ?? Infinity) ? fault : { ...fault, isDummy: true },
  );
  const failing = { details, input: withFaults(input, faults) };
  const quietUs = chaosEndUs(input.settings as Settings) + RECOVERY_US;
  const { events } = details.result;
  const waitingEvents = events - (subject.trace.find(({ timeUs }) => timeUs > quietUs)?.event ?? events);
  const futures = new Futures(batchRunner, subject.as, failing, { waitingEvents, ...options });
  try {
    return await explainBy(futures, { ...subject, failing });
  } catch (error) {
    if (error instanceof Interrupted) return null;
    throw error;
  }
}

async function explainBy(futures: Futures, { scenario, failing, trace }: Subject): Promise<Explanation> {
  const { plan, choices } = failing.input;
  const { events } = failing.details.result;
  const whole = await futures.whole();
  const others = choices.filter((choice) => !isFate(choice));
  const hasFaults = plan.faults.some(({ isDummy }) => !isDummy) || others.length < choices.length;
  // A search that its part of the budget cannot finish is not begun.
  const search = (): ReturnType<typeof decide> => {
    const isAffordable = futures.affords(rerunsToDecide(events) + 2 * whole.of, SEARCH_SHARE);
    const after: FuturesAfter = async (atEvent, round) =>
      isAffordable ? futures.ask({}, () => atEvent, round === 0 ? { countMax: LOOK_FUTURES } : { round }) : UNMEASURED;
    return decide(after, whole, events, trace);
  };
  // A rare failure has to be given what decided it, so that comes first. Without a fault that may come some events
  // later: the futures begin at different ones.
  const early = hasFaults && whole.failed < whole.of * TELLING ? await search() : null;
  const decided = early === null || early.decision === null ? null : early.decision.event + 1;
  const begin = (i: number): number =>
    decided === null ? 1 : decided + Math.floor((i * (events - decided)) / whole.of);
  const all = decided === null ? whole : await futures.ask({}, begin);
  const compare = async (changes: Parameters<Futures["ask"]>[0]): Promise<Share> =>
    isTelling(all, all) ? futures.ask(changes, begin) : UNMEASURED;
  // A dummy separates a fault's effect from the shift that its removal causes. A fully reseeded rerun needs none.
  const ask = async (changed: Plan, hasDummy = false): Promise<Share> =>
    hasDummy && decided === null ? UNMEASURED : compare({ plan: changed });
  const answers = await neededFaults(plan, all, ask);
  const messages =
    others.length === choices.length ? {} : { messages: { with: all, without: await compare({ choices: others }) } };
  const { curve, decision } = early ?? (await search());
  const wrong = firstWrong(scenario, failing.details);
  return { whole, curve, decision, ...answers, ...messages, wrong, effort: futures.effort };
}
