/**
 * `checkHistory`: a recorded history and the name of a model in, a verdict out.
 */
import { type Budget, DEFAULT_BUDGET } from "./budget.ts";
import { CheckUsageError, type HistoryChecker } from "./checker.ts";
import type { RecordedHistory } from "./formats/read-history.ts";
import { readOneValue } from "./formats/nested-values.ts";
import { type HistoryEvent, HistoryError, type PlainJson, requireSameOperation, show } from "./history.ts";
import { guessModel, LINEARIZABLE_CHECKERS } from "./linearizability/checkers.ts";
import { plainSentence } from "./marked-values.ts";
import { type NamedChecker, OptionError } from "./named-checker.ts";
import { jepsenCheckers } from "./jepsen/registry.ts";
import { transactionCheckers } from "./isolation/registry.ts";
import type { Unknown, Verdict } from "./verdict.ts";
import { withoutWrites } from "./writes.ts";

export type CheckRequest = {
  /** A name from CHECKERS. By default, the model is detected from the history. */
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
 * Checks a history. Throws CheckUsageError for an unknown model or option, or if the model cannot be detected. Throws
 * HistoryError if the history is malformed or does not fit the model. A history without a completed operation is
 * unknown, and so is a valid one with writes of which none succeeded or was seen by a read.
 */
export function checkHistory(history: RecordedHistory, request: CheckRequest = {}): Verdict {
  const verdict = checkAgainstModel(history, request);
  const { name: model, judgesFailures } = checkerFor(history, request.model);
  const unwritten = verdict.kind === "valid" && judgesFailures !== true ? withoutWrites(history) : null;
  if (unwritten === null) return verdict;
  const isSeen = checkAgainstModel(unwritten.history, { ...request, model, isShrinking: false }).kind === "invalid";
  return isSeen ? verdict : emptyVerdict(history, model, unwritten.reason);
}

/** As checkHistory, but it needs no successful write: a campaign asks that of all its runs together. */
export function checkAgainstModel(history: RecordedHistory, request: CheckRequest): Verdict {
  const checker = checkerFor(history, request.model);
  const options = request.options ?? {};
  demandKnown(checker, options);
  demandInit(checker, history);
  demandOneAtATime(history.events);
  if (!hasCompletion(history, checker)) return emptyVerdict(history, checker.name, "no operation completed with ok");
  const budget = request.budget ?? DEFAULT_BUDGET;
  try {
    return forPeople(checker.check(history, { options, budget, isShrinking: request.isShrinking ?? true }));
  } catch (error) {
    if (error instanceof OptionError) throw new CheckUsageError(error.message);
    throw error;
  }
}

/**
 * Options of a command line as a checker takes them: JSON where the option is a value, else the text. Throws
 * CheckUsageError for names that the checker does not have, and for text that is not JSON.
 */
export function optionsFromText(
  checker: HistoryChecker,
  texts: Readonly<Record<string, string>>,
): Readonly<Record<string, PlainJson>> {
  demandKnown(checker, texts);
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

function demandKnown(checker: HistoryChecker, options: Readonly<Record<string, PlainJson>>): void {
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(checker.options, name)) continue;
    const known = Object.keys(checker.options).join(", ");
    throw new CheckUsageError(
      `model ${checker.name} has no option ${show(name)}; it has ${known === "" ? "none" : known}`,
    );
  }
}

function demandInit(checker: HistoryChecker, history: RecordedHistory): void {
  if (history.init === undefined || Object.hasOwn(checker.options, "init")) return;
  throw new CheckUsageError(
    `the file gives an initial state, init ${show(history.init)}, but model ${checker.name} does not accept one`,
  );
}

/** In every model a process has one operation at a time, and completes the one it invoked. Throws HistoryError. */
function demandOneAtATime(events: readonly HistoryEvent[]): void {
  const open = new Map<number, HistoryEvent | undefined>();
  for (const event of events) {
    const { process, type, f, index } = event;
    if (process < 0) continue; // the file does not name one
    const invocation = open.get(process);
    open.set(process, type === "invoke" ? event : undefined);
    if (invocation === undefined) continue;
    if (type === "invoke") {
      const found = `a second invoke, ${show(f)} (entry ${index}, process ${process})`;
      throw new HistoryError(0, "the completion of the previous operation", found);
    }
    requireSameOperation(invocation, event);
  }
}

/** A checker that reads events, for histories that have them. */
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

/** The verdict with its sentences free of marks (marked-values.ts). */
function forPeople(verdict: Verdict): Verdict {
  if (verdict.kind === "unknown") return { ...verdict, reason: plainSentence(verdict.reason) };
  if (verdict.kind === "valid") return verdict;
  return { ...verdict, evidence: { ...verdict.evidence, lines: verdict.evidence.lines.map(plainSentence) } };
}

/** Failed operations did not happen: where all failed nothing was judged, unless the model is about failures. */
function hasCompletion(history: RecordedHistory, checker: HistoryChecker): boolean {
  if (history.operations !== undefined) return history.operations.some((operation) => !operation.isPending);
  const judgesFailures = checker.judgesFailures === true;
  return history.events.some(({ type }) => type === "ok" || (type === "fail" && judgesFailures));
}

function emptyVerdict(history: RecordedHistory, checker: string, cause: string): Unknown {
  const operations = history.operations?.length ?? history.events.filter((event) => event.type === "invoke").length;
  return {
    kind: "unknown",
    checker,
    operations,
    reason: `${cause}, so there is nothing to check`,
    progress: { operationsPassed: 0, steps: 0, bytes: 0, widest: 0 },
  };
}
