/** Checks by the name of their model. To look one up and validate its options, this file loads every checker. */
import { CHECKERS } from "../checkers/check.ts";
import type { HistoryChecker } from "../checkers/checker.ts";
import { showValue, suggestion } from "../nemesis/issue.ts";
import { checkRun, type ModelOptions } from "./checks.ts";
import type { Check } from "./scenario.ts";

/** These models take the end of the history for the final state. The others hold for every prefix of a valid history. */
const READ_THE_END: ReadonlySet<string> = new Set(["final-set", "total-queue", "convergence"]);

/**
 * Checks that the history is linearizable under a model, such as "register" or "kv". Throws TypeError for an unknown
 * model or option.
 */
export function linearizable(model: string, options: ModelOptions = {}): Check {
  const checker = requireModel("linearizable", model, options);
  return {
    name: "linearizable",
    needsFinal: readsTheEnd(model, options),
    check: (run) => checkRun(run, checker, options),
  };
}

/**
 * Checks the history with a named checker, such as "bank" or "set-full". Throws TypeError for an unknown model or
 * option.
 */
export function satisfies(model: string, options: ModelOptions = {}): Check {
  const checker = requireModel("satisfies", model, options);
  return { name: model, needsFinal: readsTheEnd(model, options), check: (run) => checkRun(run, checker, options) };
}

function readsTheEnd(model: string, options: ModelOptions): boolean {
  return READ_THE_END.has(model) || String(options["polled-to-end"]) === "true";
}

function requireModel(by: string, model: string, options: ModelOptions): HistoryChecker {
  const names = CHECKERS.map(({ name }) => name);
  const found = CHECKERS.find(({ name }) => name === model);
  if (found === undefined)
    throw new TypeError(
      `${by}(${showValue(model)}): there is no such model. ${suggestion(String(model), names, "Models")}`,
    );
  const known = Object.keys(found.options);
  const stray = Object.keys(options).find((name) => !known.includes(name));
  if (stray === undefined) return found;
  const next = known.length === 0 ? "It has none." : suggestion(stray, known, "Options");
  throw new TypeError(`${by}(${showValue(model)}): the model has no option ${showValue(stray)}. ${next}`);
}
