/**
 * Measures why a run failed: which faults the failure needs, which event decided it, and where the run was first wrong.
 *
 * One schedule proves little, because removing a fault also shifts later events. So each measurement uses several
 * futures: reruns with other random choices from some event on (futures.ts). The futures of a rare failure keep the
 * start of the original run. Removing a fault shifts that start, so they are also run with a no-op in the fault's
 * place, and both tests must agree. If too few futures fail for a comparison, repeating the original run without the
 * fault decides (without.ts).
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
import {
  type CurvePoint,
  type Decision,
  decide,
  type FuturesAfter,
  PROBE_FUTURES,
  rerunsToDecide,
} from "./decision.ts";
import { type FaultAnalysis, neededFaults } from "./faults.ts";
import { type Effort, Futures, Interrupted, type RerunOptions, type Share, UNMEASURED } from "./futures.ts";
import { isConclusive } from "./without.ts";

/** Why a run failed, measured by running it under other schedules (docs/campaigns/explaining.md). */
export type Explanation = FaultAnalysis & {
  /** The share of fully reseeded reruns that fail, with every fault that was injected before the violation. */
  readonly whole: Share;
  /**
   * The share of reruns that fail with and without the run's individual message losses and delays. Absent if it has
   * none.
   */
  readonly messages?: { readonly with: Share; readonly without: Share };
  /** The share of failing reruns at each sampled event, in order, including the first and the last event. */
  readonly curve: readonly CurvePoint[];
  /**
   * The event that decided the failure. Null if most reruns fail from the start, or if no single event made a clear
   * difference.
   */
  readonly decision: Decision | null;
  /** Where the history first became invalid. Null for a monitor, whose violation is in the trace. */
  readonly wrong: FirstWrong | null;
  /** True if the same input fails in the same way without any of its faults. */
  readonly needsNoFault?: boolean;
  /** The seed with which a control run of the campaign violated the same property without any fault. */
  readonly controlSeed?: string;
  /**
   * How many reruns were made. A measurement that was too costly, or would have been inconclusive, is reported as 0 of
   * 0.
   */
  readonly effort?: Effort;
  /** The text of the explanation that is printed below the violated property, as sentences and steps. */
  readonly story?: readonly StoryLine[];
};

export type StoryLine = {
  /**
   * The line's section. "fault": what the failure needs. "step": what a host did. "loop": a step that repeats until the
   * end of a stalled run. "end": the final state of the run. "note": anything else.
   */
  readonly part: "fault" | "step" | "loop" | "end" | "note";
  readonly text: string;
  /** Where the line is in the trace; null for a sentence about the whole run. */
  readonly step:
    | (StepRecord & {
        readonly event: number;
        readonly timeUs: number;
        /** A label that highlights the step, such as "violation". Empty for most steps. */
        readonly mark: string;
        /**
         * The "file:line" in the code under test that made this step's observation, message or log line. Absent if unknown.
         */
        readonly source?: string;
        /**
         * For an unmodified program, the stack of library calls at this step, the innermost first: "name (file:line)".
         */
        readonly calls?: readonly string[];
        /** Set with `calls`. True if the step sends a message; false if a library invoked a callback or logged. */
        readonly isSent?: boolean;
      })
    | null;
};

/** Identifies the trace record that a step of the explanation describes. */
export type StepRecord = {
  /** The record's index in the trace. If `hasNoRecord` is set, the index of the last record before the step. */
  readonly record: number;
  /** Set for a step that the trace does not record, such as a mark or the append of a journal. */
  readonly hasNoRecord?: true;
  /** Set with `hasNoRecord`: the host that acts in the step. */
  readonly host?: string;
};

/** The run to explain. */
export type Subject = {
  readonly scenario: Scenario;
  readonly as: RunsAs;
  readonly failing: Failing;
  readonly trace: readonly TraceRecord[];
};

/**
 * A failure is rare if less than this share of fully reseeded reruns fails. Differences between such small counts are
 * chance, and say nothing about a fault.
 */
const RARE_SHARE = 0.4;

function isRare({ failed, of }: Share): boolean {
  return failed < of * RARE_SHARE;
}

/**
 * Share of the rerun budget that the search for the deciding event may use. The search is expensive, and often finds
 * nothing.
 */
const SEARCH_SHARE = 0.4;

/**
 * Time allowed for recovery after the faults end. A run that lasts longer is assumed to be only waiting for a deadline.
 */
const RECOVERY_US = 2_000_000;

/**
 * Measures the causes of a failure with reruns. Returns null if the batch runner, which executes the reruns, was
 * stopped early.
 */
export async function explain(
  batchRunner: BatchRunner,
  subject: Subject,
  options: RerunOptions = {},
): Promise<Explanation | null> {
  // A fault injected after the violation, or never, is not a cause. Make it a no-op, so that in a rerun it cannot
  // substitute for the real cause.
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
  // Search for the deciding event only if the search's share of the budget is enough to finish.
  const search = (): ReturnType<typeof decide> => {
    const isAffordable = futures.affords(rerunsToDecide(events) + 2 * whole.of, SEARCH_SHARE);
    const after: FuturesAfter = async (atEvent, round) =>
      isAffordable
        ? futures.measure({}, () => atEvent, round === 0 ? { countMax: PROBE_FUTURES } : { round })
        : UNMEASURED;
    return decide(after, whole, events, trace);
  };
  // Reruns of a rare failure must keep its deciding event, so search for that event first. Removing a fault may delay
  // the deciding event, so the reruns are reseeded at different later events.
  const early = hasFaults && isRare(whole) ? await search() : null;
  const decided = early === null || early.decision === null ? null : early.decision.event + 1;
  const begin = (i: number): number =>
    decided === null ? 1 : decided + Math.floor((i * (events - decided)) / whole.of);
  const all = decided === null ? whole : await futures.measure({}, begin);
  const compare = async (changes: Parameters<Futures["measure"]>[0]): Promise<Share> =>
    isConclusive(all, all) ? futures.measure(changes, begin) : UNMEASURED;
  // A no-op in a fault's place separates the fault's effect from the shift in timing that its removal causes. Fully
  // reseeded reruns do not need this test.
  const measure = async (changed: Plan, hasDummy = false): Promise<Share> =>
    hasDummy && decided === null ? UNMEASURED : compare({ plan: changed });
  const analysis = await neededFaults(plan, all, measure);
  const messages =
    others.length === choices.length ? {} : { messages: { with: all, without: await compare({ choices: others }) } };
  const { curve, decision } = early ?? (await search());
  const wrong = firstWrong(scenario, failing.details);
  return { whole, curve, decision, ...analysis, ...messages, wrong, effort: futures.effort };
}
