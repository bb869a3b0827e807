/** Implements `checkHistory`, which checks a recorded history against a named model and returns a verdict. */
import { refuseUnknown } from "../sim/unknown-options.ts";
import { applyChecker, requireCheckerOptions, emptyVerdict } from "./apply.ts";
import type { Budget } from "./budget.ts";
import { CheckUsageError, type CheckOptions, type HistoryChecker } from "./checker.ts";
import type { RecordedHistory } from "./formats/read-history.ts";
import { readOneValue } from "./formats/nested-values.ts";
import { HistoryError, type PlainJson, show } from "./history.ts";
import { guessModel, LINEARIZABLE_CHECKERS } from "./linearizability/checkers.ts";
import type { NamedChecker } from "./named-checker.ts";
import { jepsenCheckers } from "./jepsen/registry.ts";
import { transactionCheckers } from "./isolation/registry.ts";
import type { Verdict } from "./verdict.ts";
import { withoutWrites } from "./writes.ts";

export type CheckRequest = {
  /** The name of a checker in CHECKERS. By default, the model is detected from the history. */
  readonly model?: string;
  readonly options?: Readonly<Record<string, PlainJson>>;
  readonly budget?: Budget;
  readonly isShrinking?: boolean;
};

/** Every model that `--model` accepts. */
export const CHECKERS: readonly HistoryChecker[] = [
  ...LINEARIZABLE_CHECKERS,
  ...[...transactionCheckers.values(), ...jepsenCheckers.values()].map(fromNamed),
];

/**
 * Checks a history against a model. Throws CheckUsageError for an unknown model or option, or if the model cannot be
 * detected. Throws HistoryError if the history is malformed or does not fit the model.
 *
 * The verdict is `unknown` if no operation completed. It is also `unknown`, instead of `valid`, if the history has
 * writes but no write succeeded or was observed by a read.
 */
export function checkHistory(history: RecordedHistory, request: CheckRequest = {}): Verdict {
  refuseUnknown(
    "checkHistory",
    request,
    { names: "model options budget isShrinking" },
    (text) => new CheckUsageError(text),
  );
  refuseUnknown("options.budget", request.budget, { names: "stepsMax bytesMax" }, (text) => new CheckUsageError(text));
  return checkWith(checkerFor(history, request.model), history, request);
}

export function checkWith(checker: HistoryChecker, history: RecordedHistory, request: Partial<CheckOptions>): Verdict {
  const verdict = applyChecker(checker, history, request);
  const unwritten = verdict.kind === "valid" && checker.judgesFailures !== true ? withoutWrites(history) : null;
  if (unwritten === null) return verdict;
  const { onLongestOrder: _, ...rest } = request;
  const isSeen = applyChecker(checker, unwritten.history, { ...rest, isShrinking: false }).kind === "invalid";
  return isSeen ? verdict : emptyVerdict(history, checker.name, unwritten.reason);
}

/**
 * Converts command-line options for a checker: parses those in its `jsonOptions` as JSON, and leaves the others as
 * text. Throws CheckUsageError for an unknown option or invalid JSON.
 */
export function optionsFromText(
  checker: HistoryChecker,
  texts: Readonly<Record<string, string>>,
): Readonly<Record<string, PlainJson>> {
  requireCheckerOptions(checker, texts);
  return Object.fromEntries(
    Object.entries(texts).map(([name, text]) => {
      if (checker.jsonOptions?.includes(name) !== true) return [name, text];
      try {
        return [name, readOneValue(text, "json", 0)];
      } catch (error) {
        if (!(error instanceof HistoryError)) throw error;
        const advice = `a string needs quotes: ${name}='${JSON.stringify(text)}'`;
        throw new CheckUsageError(`option ${name}: expected JSON, found ${show(text)}; ${advice}`);
      }
    }),
  );
}

/**
 * Adapts a NamedChecker to a HistoryChecker. The result throws CheckUsageError for a history whose format records
 * finished operations instead of events.
 */
function fromNamed(named: NamedChecker): HistoryChecker {
  return {
    name: named.name,
    summary: named.summary,
    options: named.options,
    ...(named.jsonOptions === undefined ? {} : { jsonOptions: named.jsonOptions }),
    ...(named.judgesFailures === undefined ? {} : { judgesFailures: named.judgesFailures }),
    check: (history, given) => {
      if (history.operations !== undefined) {
        throw new CheckUsageError(
          `model ${named.name} needs events, which the format ${history.format} does not record`,
        );
      }
      return named.check(history.events, given.options, given.budget);
    },
  };
}

/** Returns the checker that checkHistory would use. Throws CheckUsageError, listing the models, if there is none. */
export function checkerFor(history: RecordedHistory, model?: string): HistoryChecker {
  const name = model ?? guessModel(history);
  const names = CHECKERS.map((checker) => checker.name).join(", ");
  if (name === undefined) {
    const functions = show([...new Set(history.events.map(({ f }) => f))]);
    throw new CheckUsageError(
      `the model cannot be detected from the file; name one of ${names}. The file's functions are ${functions}`,
    );
  }
  const found = CHECKERS.find((checker) => checker.name === name);
  if (found === undefined) throw new CheckUsageError(`no model ${show(name)}; the models are ${names}`);
  return found;
}
