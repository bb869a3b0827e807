/** Builds a linearizability checker from a sequential model. */
import { type Budget, Meter } from "../budget.ts";
import { type HistoryChecker, operationsOf } from "../checker.ts";
import { HistoryError, type Operation, show } from "../history.ts";
import { booleanOption, type CheckerOptions } from "../named-checker.ts";
import type { Verdict } from "../verdict.ts";
import { checkByKey, checkLinearizability } from "./check.ts";
import type { Hint } from "./guided.ts";
import { decideWithHints, reportDeadEnd } from "./hinted.ts";
import { INDEPENDENT, looksIndependent, splitIndependent } from "./independent.ts";
import type { Model } from "./model.ts";
import type { Special } from "./special/special.ts";

export const INIT = { init: "the state before the first operation, as JSON" };

type Setup<S> = {
  readonly model: Model<S>;
  /** If `model` merges states that the history cannot tell apart: the model that does not, whose states users see. */
  readonly exact?: Model<S>;
  readonly special?: Special;
  /**
   * If set, checks a weaker consistency model instead of linearizability. It may call `checkLinearizable` to run the
   * usual check within a budget.
   */
  readonly weaker?: (budget: Budget, checkLinearizable: (budget: Budget) => Verdict) => Verdict;
};

export function linearizable<S>(
  name: string,
  summary: string,
  options: Readonly<Record<string, string>>,
  prepare: (options: CheckerOptions, operations: readonly Operation[]) => Setup<S>,
): HistoryChecker {
  return {
    name,
    summary,
    options: { ...options, ...INDEPENDENT },
    jsonOptions: ["init"],
    check: (history, given) => {
      const operations = objectsOf(operationsOf(history), given.options);
      const fromFile = history.init !== undefined && "init" in options && !("init" in given.options);
      const effective = fromFile ? { ...given.options, init: history.init } : given.options;
      const { model: ofOne, exact = ofOne, special, weaker } = prepare(effective, operations);
      requireShape(operations, ofOne);
      // A model without keys describes one object, so each key of the history is checked separately.
      const model = ofOne.keyOf === undefined ? { ...ofOne, keyOf: keyOfOperation } : ofOne;
      const check = (budget: Budget): Verdict =>
        checkLinearizability(operations, model, {
          budget,
          isShrinking: given.isShrinking && weaker === undefined,
          ...(special === undefined ? {} : { special }),
        });
      const verdict = weaker === undefined ? check(given.budget) : weaker(given.budget, check);
      if (verdict.kind === "invalid" && weaker === undefined && given.onLongestOrder !== undefined) {
        const keys = new Set(verdict.evidence.proof.slice(0, 1).map((each) => model.keyOf!(each)));
        const part = operations.filter((each) => keys.has(model.keyOf!(each)));
        reportDeadEnd(
          decideWithHints(part, exact, LIKELY_ORDERS, new Meter(given.budget)),
          exact,
          given.onLongestOrder,
        );
      }
      if (verdict.kind !== "unknown" || weaker !== undefined || given.hints === undefined) return verdict;
      const hints = [...given.hints, ...LIKELY_ORDERS];
      return checkByKey(operations, model, given.budget, (part, meter) => {
        const decision = decideWithHints(part, model, hints, meter);
        return decision.kind === "valid" ? { ...decision, checker: "frontier", operations: part.length } : verdict;
      });
    },
  };
}

/**
 * Two default hints. Both order completed operations by their return; the first assumes that a pending call took effect
 * immediately, and the second that it never did.
 */
const LIKELY_ORDERS: readonly Hint[] = [(it) => (it.isPending ? it.call : it.return), (it) => it.return];

function keyOfOperation(operation: Operation): string {
  return operation.key ?? "";
}

/**
 * Returns the operations, with their keys extracted if the history has Jepsen's independent [key, value] form. Throws
 * OptionError or HistoryError for invalid input.
 */
export function objectsOf(operations: readonly Operation[], options: CheckerOptions): readonly Operation[] {
  const isIndependent = booleanOption(options, "independent", looksIndependent(operations));
  return isIndependent ? splitIndependent(operations) : operations;
}

/** Throws HistoryError if the model does not support an operation, or if its argument or result has the wrong shape. */
export function requireShape(
  operations: readonly Operation[],
  model: Pick<Model<never>, "name" | "functions" | "problemWith">,
): void {
  const known = new Set(model.functions);
  const where = ({ id, process }: Operation): string => `operation ${id} of process ${process}`;
  for (const operation of operations) {
    if (!known.has(operation.f)) {
      const expected = `${model.functions.join(", ")} for the model ${model.name}`;
      throw new HistoryError(0, expected, `${show(operation.f)} (${where(operation)})`);
    }
    const problem = model.problemWith?.(operation);
    if (problem !== undefined) {
      throw new HistoryError(0, problem, `${show(operation.input)} -> ${show(operation.output)} (${where(operation)})`);
    }
  }
}
