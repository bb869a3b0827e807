/**
 * Creates checks from the name of a model. To look the model up and validate its options, this file loads every
 * checker.
 */
import { CHECKERS } from "../checkers/check.ts";
import type { HistoryChecker } from "../checkers/checker.ts";
import { type Insight, plainChecker } from "../checkers/linearizability/plain/checker.ts";
import {
  type ModelBase,
  ModelError,
  type PlainModel,
  problemWithModel,
} from "../checkers/linearizability/plain/model.ts";
import { showValue, suggestion } from "../nemesis/issue.ts";
import { checkRun, type ModelOptions } from "./checks.ts";
import { ScenarioError } from "./definition/scenario-error.ts";
import type { Check } from "./scenario.ts";

/**
 * The models that treat the end of the history as the final state, and so need the final reads. Other models accept
 * every prefix of a valid history.
 */
const READ_THE_END: ReadonlySet<string> = new Set(["final-set", "total-queue", "convergence"]);

/**
 * Checks that the history is linearizable under a model, such as "register" or "kv".
 *
 * @throws {TypeError} If the model or an option is unknown.
 * @example
 * ```ts
 * import { type Check, linearizable } from "seedbed";
 *
 * // For the `checks` of a scenario whose operations are "read", "write" and "cas" on several keys.
 * export const checks: Check[] = [linearizable("kv")];
 * ```
 */
export function linearizable(model: string, options?: ModelOptions): Check;
/**
 * Checks that the history is linearizable under a model of your own (docs/simulation/models.md).
 *
 * @throws {TypeError} If a model of your own is malformed, or is given an unknown option.
 */
export function linearizable<State>(model: PlainModel<State> | ModelBase<State>, options?: ModelOptions): Check;
export function linearizable(model: string | object, options: ModelOptions = {}): Check {
  if (typeof model === "object") return underPlainModel(model as PlainModel, options);
  const checker = requireModel("linearizable", model, options);
  return {
    name: "linearizable",
    needsFinal: readsTheEnd(model, options),
    // Tracking the order of calls slows every event. Register and key-value models do not need it, because their reads
    // show which writes took effect.
    ...(!/register|^kv/.test(model) && { needsInsight: true }),
    check: (run) => checkRun(run, checker, options),
  };
}

/**
 * Checks the history with a named checker, such as "bank" or "set-full".
 *
 * @throws {TypeError} If the model or an option is unknown.
 * @example
 * ```ts
 * import { type Check, satisfies } from "seedbed";
 *
 * // For the `checks` of a scenario whose transactions append to lists and read them.
 * export const checks: Check[] = [
 *   satisfies("list-append", { "consistency-models": "snapshot-isolation" }),
 * ];
 * ```
 */
export function satisfies(model: string, options: ModelOptions = {}): Check {
  const checker = requireModel("satisfies", model, options);
  return { name: model, needsFinal: readsTheEnd(model, options), check: (run) => checkRun(run, checker, options) };
}

function readsTheEnd(model: string, options: ModelOptions): boolean {
  return READ_THE_END.has(model) || String(options["polled-to-end"]) === "true";
}

function underPlainModel(model: PlainModel, options: ModelOptions): Check {
  const problem = problemWithModel(model);
  if (problem !== null) throw new TypeError(`linearizable(model): ${problem}`);
  requireOptions("linearizable(model)", plainChecker(model, "model"), options);
  const check: Check["check"] = (run) => {
    try {
      return checkRun(run, plainChecker(model, "model", run.insight as Insight | undefined), options);
    } catch (error) {
      throw error instanceof ModelError ? new ScenarioError(error.part, error.what, error.cause) : error;
    }
  };
  return { name: "linearizable", needsFinal: false, needsInsight: true, check };
}

function requireModel(by: string, model: string, options: ModelOptions): HistoryChecker {
  const names = CHECKERS.map(({ name }) => name);
  const found = CHECKERS.find(({ name }) => name === model);
  if (found === undefined)
    throw new TypeError(
      `${by}(${showValue(model)}): there is no such model. ${suggestion(String(model), names, "Models")}`,
    );
  return requireOptions(`${by}(${showValue(model)})`, found, options);
}

function requireOptions(call: string, found: HistoryChecker, options: ModelOptions): HistoryChecker {
  const known = Object.keys(found.options);
  const stray = Object.keys(options).find((name) => !known.includes(name));
  if (stray === undefined) return found;
  const next = known.length === 0 ? "It has none." : suggestion(stray, known, "Options");
  throw new TypeError(`${call}: the model has no option ${showValue(stray)}. ${next}`);
}
