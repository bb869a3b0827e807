/**
 * Model-checks a specification under a configuration: first the assumptions, then safety during the search, and finally
 * liveness on the complete state graph.
 *
 * Anything that was not checked is listed in `notChecked`, and makes the verdict "unknown" unless it is "failed".
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { describeError, type Span, type TlaError } from "../errors.ts";
import type { Surroundings } from "../eval/machine.ts";
import { createModel, SOURCE_OPTIONS, type Model, type ModelSource } from "../eval/model.ts";
import { idleProcesses } from "./algorithm-processes.ts";
import { type Checks, createChecks, demandBehaviour, failedAssumption, inState, NO_STATE } from "./checks.ts";
import { type Counterexample, counterexampleOf, counterexampleOfLasso } from "./counterexample.ts";
import {
  asTlaError,
  type Budget,
  createExploration,
  type Exploration,
  exploreBreadthFirst,
  type Progress,
  type Violation,
  type ViolationKind,
  DEADLOCK_MESSAGE,
} from "./explore.ts";
import { checkLiveness, whyNotCheckable } from "./liveness.ts";
import { exploreDepthFirst } from "./depth-first.ts";

export type CheckOptions = {
  /** Returns a module's text, or undefined if it does not exist. Built-in modules need not be provided. */
  readonly load: (name: string) => string | undefined;
  /** Name of the root module. */
  readonly spec: string;
  /** The text of the configuration (.cfg file). `configName` is its name in messages. */
  readonly config: string;
  readonly configName?: string | undefined;
  readonly budget?: Budget | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
  /** "breadth" (the default) finds shortest counterexamples; "depth" may find deep ones sooner. */
  readonly order?: "breadth" | "depth" | undefined;
  /** Keep searching after a violation, to count all states and violations. */
  readonly continueAfterViolation?: boolean | undefined;
  readonly surroundings?: Partial<Surroundings> | undefined;
  readonly onAlgorithm?: ModelSource["onAlgorithm"];
};

export type CheckVerdict = "held" | "failed" | "unknown";
export type FoundViolation = {
  readonly kind: ViolationKind;
  /** The name of the violated invariant, property or assumption, or the message of an evaluation error. */
  readonly name: string;
  readonly message: string;
  readonly span: Span | undefined;
  /**
   * How often this violation occurred; above 1 only with `continueAfterViolation`. The counterexample is for the first
   * occurrence.
   */
  readonly count: number;
  readonly counterexample: Counterexample | undefined;
};
export type ActionCoverage = {
  readonly action: string;
  readonly span: Span;
  /** Number of steps that the action generated. `distinct` counts the states that it was the first to reach. */
  readonly taken: number;
  readonly distinct: number;
};
export type CheckResult = {
  readonly spec: string;
  readonly config: string;
  readonly verdict: CheckVerdict;
  readonly distinct: number;
  readonly total: number;
  /** Number of levels that the search reached. Zero if the model only states assumptions. */
  readonly depth: number;
  readonly notChecked: readonly string[];
  /** Caveats that do not affect the verdict. */
  readonly warnings: readonly string[];
  /** Why the search stopped before its end, if it did. */
  readonly stopped: string | undefined;
  readonly violations: readonly FoundViolation[];
  readonly coverage: readonly ActionCoverage[];
};

/**
 * Model-checks a specification. Throws TlaError (syntax, resolve, config) for invalid input. Violations and evaluation
 * errors are in the result.
 */
export function checkSpecification(options: CheckOptions): CheckResult {
  refuseUnknown("checkSpecification", options, {
    names: `${SOURCE_OPTIONS} budget onProgress order continueAfterViolation`,
  });
  refuseUnknown("options.budget", options.budget, {
    names: "distinctMax generatedMax depthMax memoryBytesMax shouldStop",
  });
  const source: ModelSource = options;
  const model = createModel(source);
  const checks = createChecks(model);
  demandBehaviour(model, checks);
  const exploration = createExploration(model, checks);
  const extra: FoundViolation[] = [];
  const notChecked: string[] = [];
  assumptions(model, extra);
  if (extra.length === 0) {
    const run = options.order === "depth" ? exploreDepthFirst : exploreBreadthFirst;
    run(exploration, {
      budget: options.budget ?? {},
      continueAfterViolation: options.continueAfterViolation ?? false,
      onProgress: options.onProgress,
    });
    // The remaining checks have no current behaviour, so reset what TLCExt!Trace and TLCGet("level") report.
    model.machine.trace = undefined;
    model.machine.level = 0;
    if (checks.init !== undefined && exploration.total === 0 && exploration.violations.length === 0)
      notChecked.push(
        "everything: no state satisfies the initial predicate, so there is no state, step or behaviour to check",
      );
    reductions(exploration, notChecked);
    liveness(exploration, extra, notChecked);
    postconditions(exploration, extra, notChecked);
  }
  if (exploration.stopped !== undefined) notChecked.unshift(`states beyond the budget: ${exploration.stopped}`);
  const violations = [
    ...exploration.violations.map((violation) => describeViolation(exploration, violation)),
    ...extra,
  ];
  const idle = idleProcesses(model);
  notChecked.push(...idle.notChecked);
  return {
    spec: options.spec,
    config: options.configName ?? `${options.spec}.cfg`,
    verdict: violations.length > 0 ? "failed" : notChecked.length > 0 ? "unknown" : "held",
    distinct: exploration.store.count,
    total: exploration.total,
    depth: exploration.depth,
    notChecked,
    warnings: [...model.warnings, ...viewWarnings(model), ...idle.warnings],
    stopped: exploration.stopped,
    violations,
    coverage: coverageOf(exploration),
  };
}

function assumptions(model: Model, found: FoundViolation[]): void {
  try {
    const failed = failedAssumption(model);
    if (failed === undefined) return;
    const subject = failed.name === "ASSUME" ? "An assumption" : `The assumption ${failed.name}`;
    found.push({
      kind: "assumption",
      name: failed.name,
      message: `${subject} is false.`,
      span: failed.node.span,
      count: 1,
      counterexample: undefined,
    });
  } catch (error) {
    found.push(evaluationFailure(asTlaError(error)));
  }
}

function evaluationFailure(error: TlaError, count = 1, counterexample?: Counterexample): FoundViolation {
  const { message: name, span } = error;
  return { kind: "evaluation", name, message: describeError(error), span, count, counterexample };
}

function liveness(exploration: Exploration, found: FoundViolation[], notChecked: string[]): void {
  const { checks, model } = exploration;
  if (checks.liveness.length === 0 || exploration.violations.length > 0) {
    if (checks.liveness.length > 0)
      notChecked.push(`liveness of ${namesOf(checks)}: another violation was found first`);
    return;
  }
  if (exploration.stopped !== undefined) {
    notChecked.push(`liveness of ${namesOf(checks)}: the search was stopped`);
    return;
  }
  const reasons = new Set<string>();
  for (const property of checks.liveness) {
    const why = whyNotCheckable(model, property.parts);
    if (why !== undefined) reasons.add(`property ${property.name}: ${why}`);
  }
  notChecked.push(...reasons);
  if (reasons.size > 0) return;
  if (model.config.symmetry !== undefined)
    notChecked.push(`liveness of ${namesOf(checks)} holds only up to SYMMETRY, which may hide counterexamples`);
  try {
    const lasso = checkLiveness(exploration);
    if (lasso === undefined) return;
    const counterexample = counterexampleOfLasso(exploration, lasso);
    found.push({
      kind: "liveness",
      name: lasso.property,
      message: `Temporal property ${lasso.property} is violated.`,
      span: undefined,
      count: 1,
      counterexample,
    });
  } catch (error) {
    found.push(evaluationFailure(asTlaError(error)));
  }
}

/**
 * Warns if the configuration has a VIEW. As in TLC, a view is the user's claim that states are equivalent, so it does
 * not make the verdict unknown.
 */
function viewWarnings({ config: { view } }: Model): string[] {
  if (view === undefined) return [];
  return [`VIEW ${view.name}: of the states with the same view only the first is explored, which may hide violations`];
}

/** Adds a `notChecked` entry if liveness is checked under constraints, which cut some behaviours short. */
function reductions({ model, checks }: Exploration, notChecked: string[]): void {
  const { constraints, actionConstraints } = model.config;
  const bounds = [...constraints, ...actionConstraints].map(({ name }) => name).join(", ");
  if (bounds !== "" && checks.liveness.length > 0)
    notChecked.push(`liveness of ${namesOf(checks)} in behaviours that leave the constraints (${bounds})`);
}

function namesOf(checks: Checks): string {
  return [...new Set(checks.liveness.map((property) => property.name))].join(", ");
}

function postconditions(exploration: Exploration, found: FoundViolation[], notChecked: string[]): void {
  const { checks } = exploration;
  if (checks.postconditions.length === 0) return;
  if (exploration.violations.length > 0 || exploration.stopped !== undefined) {
    notChecked.push(
      `postcondition ${checks.postconditions.map((predicate) => predicate.name).join(", ")}: the search did not end`,
    );
    return;
  }
  for (const predicate of checks.postconditions) {
    try {
      // A postcondition is evaluated without a state, so the variables have no values.
      if (inState(exploration.model, NO_STATE, () => predicate.holds())) continue;
      found.push({
        kind: "postcondition",
        name: predicate.name,
        message: `The postcondition ${predicate.name} is false.`,
        span: predicate.node.span,
        count: 1,
        counterexample: undefined,
      });
    } catch (error) {
      found.push(evaluationFailure(asTlaError(error)));
    }
  }
}

function describeViolation(exploration: Exploration, violation: Violation): FoundViolation {
  const counterexample =
    violation.at < 0 && violation.last === undefined ? undefined : counterexampleOf(exploration, violation);
  if (violation.error !== undefined)
    return evaluationFailure(
      violation.error,
      violation.count,
      counterexample?.states.length === 0 ? undefined : counterexample,
    );
  const texts: Readonly<Record<string, string>> = {
    invariant: `Invariant ${violation.name} is violated.`,
    deadlock: DEADLOCK_MESSAGE,
    step: `Action property ${violation.name} is violated.`,
    initial: `Property ${violation.name} is violated by the initial state.`,
  };
  return {
    kind: violation.kind,
    name: violation.name,
    message: texts[violation.kind] ?? violation.name,
    span: undefined,
    count: violation.count,
    counterexample,
  };
}

function coverageOf(exploration: Exploration): ActionCoverage[] {
  const { model, taken, fresh, checks } = exploration;
  const coverage: ActionCoverage[] = [];
  model.labels.forEach(({ name, span, isInitial }, i) => {
    const entry = { action: name, span, taken: taken[i + 1] ?? 0, distinct: fresh[i + 1] ?? 0 };
    // List the next-state relation itself only if it took steps that belong to no named action.
    if (!isInitial && (name !== checks.behaviour.name || entry.taken > 0)) coverage.push(entry);
  });
  return coverage;
}
