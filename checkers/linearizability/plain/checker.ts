/** The checker of a plain model. Its failures read like those of an assertion. */
import { Meter } from "../../budget.ts";
import { type HistoryChecker, operationsOf } from "../../checker.ts";
import { type Operation, show } from "../../history.ts";
import { booleanOption, integerOption } from "../../named-checker.ts";
import { canonicalText, isSameValue } from "../../values.ts";
import { type Evidence, type Verdict, withMismatch } from "../../verdict.ts";
import { checkByKey } from "../check.ts";
import type { Hint } from "../guided.ts";
import { type Decision, decideWithHints, type Impasse } from "../hinted.ts";
import { splitIndependent } from "../independent.ts";
import { copyOf, jsonOf, type State } from "./data.ts";
import { hintsFor } from "./hints.ts";
import { argumentsIn, describeCall, ModelError, type PlainModel, problemWithModel } from "./model.ts";
import { type Branch, CallsDiffer, type Clocks, calling, Steps } from "./steps.ts";

/** What a simulation knows about its history. */
export type Insight = Clocks & { readonly hints: readonly Hint[]; readonly firstFaultUs: number };

const OPTIONS = {
  independent: "each value is [key, value], as in jepsen.independent (default false)",
  "epoch-us": "the wall-clock time at which the history's times begin, in microseconds since 1970 (default 0)",
  "skew-us": "how far a server's clock may be from the history's, in microseconds (default 0)",
};
const CHECKER = "frontier";
/** Users store kinds, so keep these words. */
const KIND = "a result differs from the model";
const CALLS = { shown: 5, concurrent: 2, searched: 200 };

/** `check` throws ModelError for a mistake in the model. */
export function plainChecker(plain: PlainModel, name: string, insight?: Insight): HistoryChecker {
  return {
    name,
    summary: "linearizability under a plain model",
    options: OPTIONS,
    check: (history, { options, budget }) => {
      const paired = operationsOf(history);
      const operations = booleanOption(options, "independent", false) ? splitIndependent(paired) : paired;
      const problem = problemWithModel(plain, [...new Set(operations.map(({ f }) => f))]);
      if (problem !== null) throw new ModelError("model", problem);
      const clocks = {
        epochUs: integerOption(options, "epoch-us", insight?.epochUs ?? 0, 0),
        skewUs: integerOption(options, "skew-us", insight?.skewUs ?? 0, 0),
      };
      const withResult = new Set(history.events.flatMap(({ index, result }) => (result === undefined ? [] : index)));
      const isEcho = ({ input, output, return: end }: Operation): boolean =>
        input !== null && !withResult.has(end) && isSameValue(input, output);
      const keyOf = (operation: Operation): string => keyIn(plain, operation);
      return checkByKey(operations, { keyOf }, budget, (part, meter) =>
        checkPart(part, new Steps(plain, part, clocks, isEcho), meter, { operations, insight }),
      );
    },
  };
}

function keyIn(plain: PlainModel, operation: Operation): string {
  if (plain.keyOf === undefined) return operation.key ?? "";
  const { f, input, output, isPending } = operation;
  const call = copyOf({ f, args: [...argumentsIn(input)], result: isPending ? undefined : output });
  const part = `model.keyOf() of ${describeCall(operation)}`;
  const key = calling(part, () => plain.keyOf!(call));
  // If the key is in a result that was lost, no other call can have it.
  if (key === undefined && isPending) return "";
  if (key === undefined) throw new ModelError(part, "there is no key. Remove keyOf if a call concerns several keys.");
  return canonicalText([operation.key ?? null, jsonOf(key)]);
}

function checkPart(
  part: readonly Operation[],
  steps: Steps,
  meter: Meter,
  { operations, insight }: { readonly operations: readonly Operation[]; readonly insight: Insight | undefined },
): Verdict {
  const decision = decide(part, steps, hintsFor(part, insight?.hints ?? []), meter);
  const common = { checker: CHECKER, operations: part.length };
  if (decision.kind === "valid") return { ...decision, ...common };
  const { impasse } = decision;
  const isEarlier = ({ call }: Operation): boolean => call <= (impasse?.failing.return ?? Infinity);
  const guessed = [...steps.guesses.keys()].find(isEarlier);
  const found = impasse && evidenceOf(impasse, steps);
  if (decision.kind === "invalid" && guessed === undefined) {
    if (found instanceof ModelError) throw found;
    const earlier = operations.filter(isEarlier);
    const isSerial = earlier.every((each, i) => each.return < (earlier[i + 1]?.call ?? Infinity));
    const isCalm = isSerial && insight !== undefined && decision.impasse.failing.returnUs < insight.firstFaultUs;
    const thrown = earlier.map((each) => steps.errors.get(each)).find(Boolean);
    const lines = [
      ...found!.lines,
      ...(isCalm
        ? ["The model and the system disagree without any concurrency or fault, so check the model first."]
        : []),
      ...(thrown ? [`The model may be at fault: ${thrown.message}`] : []),
      `The model's state was ${show(jsonOf((decision.impasse.path.at(-1)?.state ?? steps.model.init).value))}.`,
    ];
    return { kind: "invalid", ...common, evidence: { ...found!, lines } };
  }
  const unanswered = part.filter((each) => each.isPending && isEarlier(each)).length;
  const budget = decision.kind === "unknown" && decision.reason.includes("bytes") ? "memory" : "steps";
  const reason = [
    guessed === undefined
      ? `The search for a valid order ran out of ${budget}, with ${unanswered} unanswered calls among ${part.length}.`
      : `No valid order was found, but that is no proof: the model needs the lost result of ${describeCall(guessed)}.`,
    ...(found ? [`In the longest order, ${found instanceof ModelError ? found.message : found.lines[0]}.`] : []),
    "To get a verdict, use shorter runs (--set isShort=true in a workload), keyOf, a smaller state or more reads" +
      (insight && budget === "steps" && guessed === undefined ? ", or raise limits.checkerStepsMax." : "."),
  ].join("\n");
  const progress = { operationsPassed: impasse?.path.length ?? 0, steps: meter.steps, bytes: meter.bytes, widest: 0 };
  return { kind: "unknown", ...common, reason, progress };
}

function decide(part: readonly Operation[], steps: Steps, hints: readonly Hint[], meter: Meter): Decision<State> {
  try {
    return decideWithHints(part, steps.model, hints, meter);
  } catch (error) {
    if (!(error instanceof CallsDiffer)) throw error;
    return decideWithHints(part, steps.model, hints, meter);
  }
}

/** The model's error instead, if the model has no result for the failing call. */
function evidenceOf({ path, failing }: Impasse<State>, steps: Steps): Evidence | ModelError {
  const meter = new Meter({ stepsMax: Infinity, bytesMax: Infinity });
  const stateAt = (i: number): State => path[i]?.state ?? steps.model.init;
  const branchAt = (i: number): Branch => steps.firstBranch(stateAt(i), failing, meter);
  const { expected, thrown } = branchAt(path.length - 1);
  if (thrown !== undefined) return thrown;
  // The calls that matter are those that changed what the failing one would have returned.
  const changes = [...path.keys()].filter((i) => stateAt(i) !== stateAt(i - 1)).slice(-CALLS.searched);
  const outcomeAt = (i: number): string => {
    const { next, expected: result = next !== undefined } = branchAt(i);
    return canonicalText(result);
  };
  const relevant = changes.filter((i) => outcomeAt(i) !== outcomeAt(i - 1));
  const causes = (relevant.length > 0 ? relevant : changes).map((i) => path[i]!.operation);
  // The failing call may be legal by itself, and only contradict a concurrent one.
  const rivals = path.flatMap(({ operation: it }) => (!it.isPending && it.return > failing.call ? [it] : []));
  const last = [...new Set([...rivals.slice(-CALLS.concurrent), ...causes.reverse()])].slice(0, CALLS.shown);
  const { output: actual, key } = failing;
  const call = `${describeCall(failing)}${key === undefined ? "" : ` on ${show(key)}`}`;
  const instead = expected === undefined ? "which the model rejects" : `but the model returns ${show(expected)}`;
  const evidence = {
    property: "linearizability",
    lines: [`${call} returned ${show(actual)}, ${instead}`],
    signatureLine: KIND,
    proof: [...last, failing].sort((x, y) => x.call - y.call),
    details: { failing: failing.id, actual, ...(expected !== undefined && { expected }) },
  };
  const isCut = expected !== undefined && [actual, expected].some((each) => show(each).endsWith("..."));
  return withMismatch(evidence, { kinds: [KIND], differences: isCut ? [{ about: call, actual, expected }] : [] });
}
