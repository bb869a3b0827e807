/**
 * Checks linearizability against a plain model, which users write as ordinary functions that mutate a state. Failures
 * show the actual and the expected result, as an assertion does.
 */
import type { Meter } from "../../budget.ts";
import type { CheckOptions, HistoryChecker } from "../../checker.ts";
import { type HistoryEvent, type Operation, type PlainJson, show } from "../../history.ts";
import { integerOption } from "../../named-checker.ts";
import { canonicalText } from "../../values.ts";
import type { Verdict } from "../../verdict.ts";
import { checkByKey } from "../check.ts";
import type { Hint } from "../guided.ts";
import { type Decision, decideWithHints, reportDeadEnd } from "../hinted.ts";
import type { State } from "./data.ts";
import { modelWarnings } from "./warnings.ts";
import { evidenceOf } from "./evidence.ts";
import { hintsFor } from "./hints.ts";
import { hasKey, KeylessCalls, keyIn, NO_KEY } from "./keys.ts";
import { describeCall, ModelError, type PlainModel, problemWithModel } from "./model.ts";
import { callsIn, Echoes } from "./recorded.ts";
import { jsonOf } from "./results.ts";
import { CallsDiffer, type Clocks, Steps } from "./steps.ts";

/**
 * Information that a simulation adds to its history to help the checker. `firstFaultUs` is the time of the first fault,
 * or of the first user-defined action in the fault plan.
 */
export type Insight = Clocks & {
  readonly hints: readonly Hint[];
  readonly firstFaultUs: number;
  /** True if this error of a failed call means that the user's function returned "refused". */
  readonly isRefusal?: (error: string) => boolean;
};

/** The context that the check of one key needs, besides that key's own calls. */
type Whole = {
  readonly operations: readonly Operation[];
  readonly insight: Insight | undefined;
  /**
   * Pending calls whose key is unknown because their result was lost, and which are tentatively assigned to this key.
   */
  readonly offered: readonly Operation[];
  readonly onLongestOrder: CheckOptions["onLongestOrder"];
};

const OPTIONS = {
  independent: "each value is [key, value], as in jepsen.independent (default: detected by reads of [key, null])",
  "epoch-us": "the wall-clock time at which the history's times begin, in microseconds since 1970 (default 0)",
  "skew-us": "how far a server's clock may be from the history's, in microseconds (default 0)",
};
const CHECKER = "frontier";
/** Maximum number of distinct refused calls that are run through the model to look for a mistake in it. */
const REFUSED_MAX = 20;

/**
 * Returns a linearizability checker for a user's plain model. Its `check` throws ModelError for a mistake in the model.
 */
export function plainChecker(plain: PlainModel, name: string, insight?: Insight): HistoryChecker {
  return {
    name,
    summary: "linearizability under a plain model",
    options: OPTIONS,
    check: (history, { options, budget, onLongestOrder }) => {
      const operations = callsIn(history, plain, options);
      const problem = problemWithModel(plain, [...new Set(operations.map(({ f }) => f))]);
      if (problem !== null) throw new ModelError("model", problem);
      const clocks = {
        epochUs: integerOption(options, "epoch-us", insight?.epochUs ?? 0, 0),
        skewUs: integerOption(options, "skew-us", insight?.skewUs ?? 0, 0),
        steps: insight?.steps,
      };
      const echoes = new Echoes(history, operations);
      const keyOf = (operation: Operation): string => keyIn(plain, operation);
      const lost = plain.keyOf === undefined ? [] : operations.filter((each) => keyOf(each) === NO_KEY);
      const refused = refusedIn(history.events, insight);
      const warnings = new Set<string>();
      const checkKey = (own: readonly Operation[], offered: readonly Operation[], meter: Meter): Verdict => {
        const part = offered.length === 0 ? own : [...own, ...offered].sort((x, y) => x.call - y.call);
        // Completed calls of the same functions serve as examples for guessing the lost results.
        const names = new Set(offered.map(({ f }) => f));
        const examples = names.size === 0 ? [] : operations.filter(({ f, isPending }) => !isPending && names.has(f));
        const fits = (call: Operation, result: PlainJson): boolean =>
          !offered.includes(call) || hasKey(plain, { ...call, output: result, isPending: false }, keyOf(own[0]!));
        const steps = new Steps(plain, [...new Set([...part, ...examples])], { ...clocks, echoes, fits });
        const verdict = checkPart(part, steps, meter, { operations, insight, offered, onLongestOrder });
        if (verdict.kind === "valid") for (const warning of modelWarnings(steps, part, refused)) warnings.add(warning);
        return verdict;
      };
      for (;;) {
        const keyless = new KeylessCalls(lost);
        const verdict = checkByKey(operations, { keyOf }, budget, (own, meter) =>
          keyless.verdictOf((offered) => checkKey(own, offered, meter)),
        );
        if (echoes.takeMistake()) continue;
        return verdict.kind === "valid" && warnings.size > 0 ? { ...verdict, warnings: [...warnings] } : verdict;
      }
    },
  };
}

function refusedIn(events: readonly HistoryEvent[], insight: Insight | undefined): HistoryEvent[] {
  const refused = events.filter(({ type, error }) => type === "fail" && insight?.isRefusal?.(`${error}`));
  return [...new Map(refused.map((each) => [canonicalText([each.f, each.value]), each])).values()].slice(-REFUSED_MAX);
}

function checkPart(part: readonly Operation[], steps: Steps, meter: Meter, whole: Whole): Verdict {
  const { operations, insight, offered } = whole;
  const decision = decide(part, steps, hintsFor(part, insight?.hints ?? []), meter);
  const common = { checker: CHECKER, operations: part.length };
  if (decision.kind === "valid") return { ...decision, ...common };
  const { deadEnd } = decision;
  const isEarlier = ({ call }: Operation): boolean => call <= (deadEnd?.failing.return ?? Infinity);
  // True if the guessed results of a call without a key do not weaken a refutation. That holds if some guess has this
  // key, or if a completed call of the same function already has it.
  const isSettled = (call: Operation): boolean =>
    offered.includes(call) &&
    (steps.guesses.get(call)!.length > 0 || part.some(({ f, isPending }) => f === call.f && !isPending));
  const guessed = [...steps.guesses.keys()].find((call) => isEarlier(call) && !isSettled(call));
  const found = deadEnd && evidenceOf(deadEnd, part, steps);
  const ofKey = part.length < operations.length && { keyCallsUs: part.map(({ callUs }) => callUs) };
  if (decision.kind === "invalid" && guessed === undefined) {
    if (found instanceof ModelError) throw found;
    reportDeadEnd(decision, steps.model, whole.onLongestOrder);
    const earlier = operations.filter(isEarlier);
    const isSerial = earlier.every((each, i) => each.return < (earlier[i + 1]?.call ?? Infinity));
    const isSerialAndFaultFree =
      isSerial && insight !== undefined && decision.deadEnd.failing.returnUs < insight.firstFaultUs;
    const thrown = earlier.map((each) => steps.errors.get(each)).find(Boolean);
    const lines = [
      ...found!.lines,
      ...(isSerialAndFaultFree
        ? ["The model and the system disagree without any concurrency or fault, so check the model first."]
        : []),
      ...(thrown ? [`The model may be at fault: ${thrown.message}`] : []),
      `The model's state was ${show(jsonOf((decision.deadEnd.path.at(-1)?.state ?? steps.model.init).value))}.`,
    ];
    return { kind: "invalid", ...common, evidence: { ...found!, lines, ...ofKey } };
  }
  const unanswered = part.filter((each) => each.isPending && isEarlier(each)).length;
  const budget = decision.kind === "unknown" && decision.reason.includes("bytes") ? "memory" : "steps";
  const reason = [
    guessed === undefined
      ? `The search for a valid order ran out of ${budget}, with ${unanswered} unanswered calls among ${part.length}.`
      : `No valid order was found, but that is no proof: the model needs the lost result of ${describeCall(guessed)}.`,
    ...(found ? [`In the longest order, ${found instanceof ModelError ? found.message : found.lines[0]}.`] : []),
    "To get a verdict, use shorter runs (calls in a workload), keyOf, a smaller state or more reads" +
      (insight && budget === "steps" && guessed === undefined ? ", or raise limits.checkerStepsMax." : "."),
  ].join("\n");
  const progress = { operationsPassed: deadEnd?.path.length ?? 0, steps: meter.steps, bytes: meter.bytes, widest: 0 };
  const evidence = found instanceof ModelError ? undefined : found;
  const unexplained = evidence && { unexplained: { call: deadEnd!.failing, evidence: { ...evidence, ...ofKey } } };
  return { kind: "unknown", ...common, reason, progress, ...unexplained };
}

function decide(part: readonly Operation[], steps: Steps, hints: readonly Hint[], meter: Meter): Decision<State> {
  try {
    return decideWithHints(part, steps.model, hints, meter);
  } catch (error) {
    if (!(error instanceof CallsDiffer)) throw error;
    return decideWithHints(part, steps.model, hints, meter);
  }
}
