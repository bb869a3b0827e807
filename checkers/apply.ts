/**
 * Applies one checker to a history. This file imports no checker, so a scenario loads only the checkers that it uses.
 */
import { DEFAULT_BUDGET } from "./budget.ts";
import { type CheckOptions, CheckUsageError, type HistoryChecker } from "./checker.ts";
import type { RecordedHistory } from "./formats/read-history.ts";
import { type HistoryEvent, HistoryError, type PlainJson, requireSameOperation, show } from "./history.ts";
import { plainSentence } from "./marked-values.ts";
import { OptionError } from "./named-checker.ts";
import type { Unknown, Verdict } from "./verdict.ts";

/**
 * Validates the options and the history, runs the checker, and returns its verdict. Unlike `checkHistory`, it does not
 * require a successful write, because a campaign requires that of all its runs together.
 */
export function applyChecker(
  checker: HistoryChecker,
  history: RecordedHistory,
  request: Partial<CheckOptions>,
): Verdict {
  const options = request.options ?? {};
  requireCheckerOptions(checker, options);
  requireInitOption(checker, history);
  requireOneOpenOperation(history.events);
  if (!hasCompletion(history, checker)) return emptyVerdict(history, checker.name, "no operation completed with ok");
  const budget = request.budget ?? DEFAULT_BUDGET;
  try {
    return withReadableMessages(
      checker.check(history, { ...request, options, budget, isShrinking: request.isShrinking ?? true }),
    );
  } catch (error) {
    if (error instanceof OptionError) throw new CheckUsageError(error.message);
    throw error;
  }
}

export function requireCheckerOptions(checker: HistoryChecker, options: Readonly<Record<string, PlainJson>>): void {
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(checker.options, name)) continue;
    const known = Object.keys(checker.options).join(", ");
    throw new CheckUsageError(
      `model ${checker.name} has no option ${show(name)}; it has ${known === "" ? "none" : known}`,
    );
  }
}

function requireInitOption(checker: HistoryChecker, history: RecordedHistory): void {
  if (history.init === undefined || Object.hasOwn(checker.options, "init")) return;
  throw new CheckUsageError(
    `the file gives an initial state, init ${show(history.init)}, but model ${checker.name} does not accept one`,
  );
}

/**
 * Throws HistoryError unless each process has at most one open operation, and each completion matches its invocation.
 */
function requireOneOpenOperation(events: readonly HistoryEvent[]): void {
  const open = new Map<number, HistoryEvent | undefined>();
  for (const event of events) {
    const { process, type, f, index } = event;
    if (process < 0) continue; // the event names no process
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

/** Returns the verdict with the internal encoding of values (marked-values.ts) removed from its messages. */
function withReadableMessages(verdict: Verdict): Verdict {
  if (verdict.kind === "unknown") return { ...verdict, reason: plainSentence(verdict.reason) };
  if (verdict.kind === "valid") return verdict;
  return { ...verdict, evidence: { ...verdict.evidence, lines: verdict.evidence.lines.map(plainSentence) } };
}

/**
 * True if the history has a completed operation to check. Failed operations had no effect, so they count only for a
 * checker that verifies failures.
 */
function hasCompletion(history: RecordedHistory, checker: HistoryChecker): boolean {
  if (history.operations !== undefined) return history.operations.some((operation) => !operation.isPending);
  const judgesFailures = checker.judgesFailures === true;
  return history.events.some(({ type }) => type === "ok" || (type === "fail" && judgesFailures));
}

export function emptyVerdict(history: RecordedHistory, checker: string, cause: string): Unknown {
  const operations = history.operations?.length ?? history.events.filter((event) => event.type === "invoke").length;
  return {
    kind: "unknown",
    checker,
    operations,
    reason: `${cause}, so there is nothing to check`,
    isThin: true,
    progress: { operationsPassed: 0, steps: 0, bytes: 0, widest: 0 },
  };
}
