/**
 * Breadth-first exploration, and the parts that all search orders share: generating successors, checking states, and
 * counting as TLC does.
 *
 * The counts follow TLC's ModelChecker. `total` counts every generated state, including initial states and duplicates,
 * before constraints apply. Only states that satisfy the constraints are stored. Invariants are checked on new states
 * even outside the constraints, and action properties on every step.
 */
import { failAt, isStackOverflow, RECURSES_TOO_DEEP, TlaError } from "../errors.ts";
import { undo } from "../eval/machine.ts";
import type { Model, Predicate } from "../eval/model.ts";
import type { Value } from "../values/types.ts";
import { type Checks, inState, NO_STATE } from "./checks.ts";
import { addState, createStore, findState, pathTo, readState, type Store } from "./store.ts";
import { createSymmetry } from "./symmetry.ts";

export type Budget = {
  /** Stop when this many distinct states are known. */
  readonly distinctMax?: number | undefined;
  /** Stop when this many states have been generated. */
  readonly generatedMax?: number | undefined;
  /** Stop when the stored states and their values are estimated to need more than this many bytes. */
  readonly memoryBytesMax?: number | undefined;
  /** Do not go deeper than this many levels. */
  readonly depthMax?: number | undefined;
  /** Called every few dozen states. Return a reason, such as a timeout or interrupt, to stop the search. */
  readonly shouldStop?: (() => string | undefined) | undefined;
};
export type Progress = {
  readonly distinct: number;
  readonly total: number;
  readonly depth: number;
  readonly queued: number;
};

export const DEADLOCK_MESSAGE =
  "Deadlock reached. If behaviours may end, add CHECK_DEADLOCK FALSE to the configuration.";

export type ViolationKind =
  | "assumption"
  | "invariant"
  | "deadlock"
  | "step"
  | "initial"
  | "liveness"
  | "evaluation"
  | "postcondition";
/**
 * A violation found during the search. Its counterexample is the path to the stored state with index `at` (-1 for
 * none), followed by `last` if present.
 */
export type Violation = {
  readonly kind: ViolationKind;
  readonly name: string;
  readonly error?: TlaError | undefined;
  /** How often this violation was found. The other fields describe the first occurrence. */
  count: number;
  readonly at: number;
  readonly last?: { readonly codes: Int32Array; readonly label: number } | undefined;
};

export type Edges = { from: Int32Array; to: Int32Array; count: number };
export type Exploration = {
  readonly model: Model;
  readonly checks: Checks;
  readonly store: Store;
  total: number;
  depth: number;
  readonly violations: Violation[];
  stopped: string | undefined;
  /** The transitions between stored states. Recorded only if liveness will be checked. */
  readonly edges: Edges | undefined;
  /** Number of states that each action generated, indexed by the action's label + 1. `fresh` counts only new states. */
  readonly taken: number[];
  readonly fresh: number[];
  initialCount: number;
  /** Number of states whose successors have been generated. */
  expanded: number;
};
export type ExploreOptions = {
  readonly budget: Budget;
  /** True to keep searching after a violation, in order to count all states and violations. */
  readonly continueAfterViolation: boolean;
  readonly onProgress: ((progress: Progress) => void) | undefined;
};

const PROGRESS_EVERY = 512;
const CHECK_EVERY = 32;

export function createExploration(model: Model, checks: Checks): Exploration {
  const width = model.variables.length;
  const keyWidth = checks.view !== undefined ? 1 : model.config.symmetry !== undefined ? width : undefined;
  const needsEdges = checks.liveness.length > 0;
  return {
    model,
    checks,
    store: createStore(width, keyWidth),
    total: 0,
    depth: 0,
    violations: [],
    stopped: undefined,
    edges: needsEdges ? { from: new Int32Array(4096), to: new Int32Array(4096), count: 0 } : undefined,
    taken: [],
    fresh: [],
    initialCount: 0,
    expanded: 0,
  };
}

/** Explores breadth first until all states are visited, a violation is found, or the budget is exhausted. */
export function exploreBreadthFirst(exploration: Exploration, options: ExploreOptions): void {
  const { checks, store } = exploration;
  if (checks.init === undefined || checks.next === undefined) return;
  const visitor = createVisitor(exploration, options);
  visitor.initial();
  let levelEnd = store.count;
  if (levelEnd > 0) exploration.depth = 1;
  for (let index = 0; index < store.count && !visitor.isDone(); index++) {
    if (index === levelEnd) {
      levelEnd = store.count;
      exploration.depth++;
    }
    if (options.budget.depthMax !== undefined && exploration.depth >= options.budget.depthMax) {
      exploration.stopped = `stopped at depth ${exploration.depth}`;
      return;
    }
    exploration.expanded = index + 1;
    visitor.expand(index, exploration.depth);
    if (index % PROGRESS_EVERY === 0)
      options.onProgress?.({
        distinct: store.count,
        total: exploration.total,
        depth: exploration.depth,
        queued: store.count - index - 1,
      });
  }
  // If the search stopped early with new states in the next level, count that level too.
  if (visitor.isDone() && store.count > levelEnd) exploration.depth++;
}

/** The reason reported when the specification itself stops the search. */
export const EXIT_REQUESTED = 'stopped: TLCSet("exit", TRUE) was evaluated';

export type Visitor = {
  /** Generates and checks the initial states. */
  readonly initial: () => void;
  /** Generates and checks the successors of the stored state `index`, whose depth is `level`. Returns their number. */
  readonly expand: (index: number, level: number, onSuccessor?: (index: number) => void) => number;
  readonly isDone: () => boolean;
};

export function createVisitor(exploration: Exploration, options: ExploreOptions): Visitor {
  const { model, checks, store, edges } = exploration;
  const m = model.machine;
  const { u } = m;
  const width = model.variables.length;
  const codes = new Int32Array(width);
  const from = new Int32Array(width);
  const keyOf = createKey(exploration, codes, (evaluate) => inNewState(m.target, evaluate));
  const { distinctMax = Number.POSITIVE_INFINITY, generatedMax = Number.POSITIVE_INFINITY } = options.budget;
  let lookAt = CHECK_EVERY;
  /** Index of the stored state whose successors are being generated, or -1. `source` holds its values. */
  let expanded = -1;
  let source: readonly (Value | undefined)[] = NO_STATE;
  m.trace = () => {
    const path = pathTo(store, expanded).map((codes) => Array.from(codes, (code) => u.decode(code)));
    return m.current === source && expanded >= 0 ? path : [...path, m.current];
  };
  m.figures = () => ({
    distinct: store.count,
    generated: exploration.total,
    queue: Math.max(0, store.count - exploration.expanded),
    diameter: exploration.depth,
  });
  let isDone = false;
  /**
   * True while the complete state in `codes` is being checked. An evaluation error then belongs to that state, not to
   * the step that generates it.
   */
  let isChecking = false;

  const violate = (kind: ViolationKind, name: string, at: number): void => {
    const last = { codes: codes.slice(), label: m.label };
    record(exploration, { kind, name, at, count: 1, last });
    if (!options.continueAfterViolation) isDone = true;
  };
  /**
   * Stores the generated state in `codes` if the constraints allow it, and checks its invariants if it is new. `parent`
   * is -1 for an initial state. Returns the state's index, or -1 if it is not stored.
   */
  const addAndCheck = (parent: number, isAllowed: boolean): number => {
    let index = -1;
    if (isAllowed) {
      const key = keyOf();
      index = findState(store, key);
      if (index >= 0) return index;
      index = addState(store, codes, key, parent, m.label);
      count(exploration.fresh, m.label);
    }
    const state = m.target;
    inNewState(state, () => {
      for (const list of [checks.invariants, checks.impliedAlways]) {
        for (let i = 0; i < list.length; i++) if (!list[i]!.holds()) return violate("invariant", list[i]!.name, parent);
      }
    });
    return index;
  };
  const initial = (): void => {
    m.label = -1;
    m.current = new Array<Value | undefined>(width);
    m.target = m.current;
    m.next = NO_STATE;
    m.level = 0;
    expanded = -1;
    guard(-1, () =>
      checks.init!(() => {
        encodeTarget("the initial predicate");
        exploration.total++;
        exploration.initialCount++;
        isChecking = true;
        addAndCheck(-1, inConstraints(m.current));
        const broken = inNewState(m.current, () => checks.impliedInitial.find((predicate) => !predicate.holds()));
        if (broken !== undefined) violate("initial", broken.name, -1);
        isChecking = false;
        return isDone || isOverBudget();
      }),
    );
    undo(m, 0);
  };
  const expand = (index: number, level: number, onSuccessor?: (index: number) => void): number => {
    const before = exploration.total;
    readState(store, index, from);
    m.current = new Array<Value>(width);
    for (let i = 0; i < width; i++) m.current[i] = u.decode(from[i]!);
    m.next = new Array<Value | undefined>(width);
    m.target = m.next;
    m.epoch = ++m.epochCount;
    m.level = level;
    expanded = index;
    source = m.current;
    guard(index, () =>
      checks.next!(() => {
        encodeTarget("the next-state relation");
        exploration.total++;
        count(exploration.taken, m.label);
        isChecking = true;
        const isAllowed = inConstraints(m.next) && holdsAll(checks.actionConstraints);
        const successor = addAndCheck(index, isAllowed);
        if (checks.impliedSteps.length > 0) checkStep(index);
        if (edges !== undefined && successor >= 0) addEdge(edges, index, successor);
        isChecking = false;
        if (successor >= 0) onSuccessor?.(successor);
        return isDone || isOverBudget();
      }),
    );
    undo(m, 0);
    m.epoch = 0;
    m.level = 0;
    const made = exploration.total - before;
    exploration.total += m.composed;
    m.composed = 0;
    if (made === 0 && model.config.checkDeadlock && !isDone) {
      record(exploration, { kind: "deadlock", name: "Deadlock", count: 1, at: index });
      if (!options.continueAfterViolation) isDone = true;
    }
    return made;
  };
  const checkStep = (index: number): void => {
    const { target } = m;
    m.target = NO_STATE;
    m.nextEpoch = ++m.epochCount;
    try {
      for (let i = 0; i < checks.impliedSteps.length && !isDone; i++) {
        const step = checks.impliedSteps[i]!;
        if (!step.holds()) violate("step", step.name, index);
      }
    } finally {
      m.target = target;
      m.nextEpoch = 0;
    }
  };
  const inConstraints = (state: readonly (Value | undefined)[]): boolean => {
    return checks.constraints.length === 0 || inNewState(state, () => holdsAll(checks.constraints));
  };
  /** Runs a callback in a newly generated state, whose TLCGet("level") is one more than that of its predecessor. */
  function inNewState<T>(state: readonly (Value | undefined)[], evaluate: () => T): T {
    m.level++;
    try {
      return inState(model, state, evaluate);
    } finally {
      m.level--;
    }
  }
  const encodeTarget = (what: string): void => {
    const { target } = m;
    for (let i = 0; i < width; i++) {
      const value = target[i];
      if (value === undefined) failUnassigned(exploration, i, what);
      codes[i] = u.encode(value);
    }
  };
  /** Runs a step of the search, and records an evaluation error as a violation at the stored state `index`. */
  const guard = (index: number, run: () => unknown): void => {
    try {
      if (options.continueAfterViolation) m.onAssertion = (error) => recordError(error, index);
      run();
    } catch (error) {
      isDone = true;
      if (error instanceof RangeError && !isStackOverflow(error)) {
        exploration.stopped = `stopped: out of memory (${error.message})`;
        return;
      }
      recordError(asTlaError(error), index);
    }
  };
  const recordError = (error: TlaError, index: number): void => {
    const last = isChecking ? { codes: codes.slice(), label: m.label } : undefined;
    record(exploration, { kind: "evaluation", name: error.message, error, count: 1, at: index, last });
  };
  const isOverBudget = (): boolean => {
    if (m.isExitRequested) {
      exploration.stopped = EXIT_REQUESTED;
      isDone = true;
    }
    if (exploration.total < lookAt && exploration.total < generatedMax && store.count < distinctMax) return false;
    lookAt = exploration.total + CHECK_EVERY;
    exploration.stopped = budgetStopReason(exploration, options.budget);
    if (exploration.stopped !== undefined) isDone = true;
    return isDone;
  };
  return { initial, expand, isDone: () => isDone };
}

function record({ violations }: Exploration, violation: Violation): void {
  const known = violations.find(({ kind, name }) => kind === violation.kind && name === violation.name);
  if (known === undefined) violations.push(violation);
  else known.count++;
}

function holdsAll(predicates: readonly Predicate[]): boolean {
  for (let i = 0; i < predicates.length; i++) if (!predicates[i]!.holds()) return false;
  return true;
}

function count(counters: number[], label: number): void {
  counters[label + 1] = (counters[label + 1] ?? 0) + 1;
}

function createKey(
  exploration: Exploration,
  codes: Int32Array,
  inNewState: (evaluate: () => Value) => Value,
): () => Int32Array {
  const { model, checks } = exploration;
  const m = model.machine;
  const { view } = checks;
  if (view !== undefined) {
    const key = new Int32Array(1);
    return () => {
      key[0] = m.u.encode(m.u.normalise(inNewState(view.evaluate)));
      return key;
    };
  }
  const symmetry = createSymmetry(model);
  if (symmetry === undefined) return () => codes;
  const key = new Int32Array(codes.length);
  return () => {
    symmetry(codes, key);
    return key;
  };
}

function failUnassigned(exploration: Exploration, variable: number, what: string): never {
  const { model } = exploration;
  const label = model.labels[model.machine.label];
  const name = model.variables[variable]!;
  const { init, next } = exploration.checks.behaviour;
  const where = label?.span ?? (what === "the initial predicate" ? init?.[0] : next)!.node.span;
  const action = label === undefined ? what : label.name;
  return failAt(where, `${action} gives no value to the variable ${name}`);
}

export function asTlaError(error: unknown): TlaError {
  if (error instanceof TlaError) {
    if (error.kind !== "evaluation") throw error; // errors in names or in the configuration are not violations
    return error;
  }
  if (isStackOverflow(error)) return new TlaError("evaluation", RECURSES_TOO_DEEP);
  throw error;
}

const BYTES_PER_VALUE = 160;

function budgetStopReason(exploration: Exploration, budget: Budget): string | undefined {
  const { store, total } = exploration;
  if (budget.distinctMax !== undefined && store.count >= budget.distinctMax)
    return `stopped at ${store.count} distinct states`;
  if (budget.generatedMax !== undefined && total >= budget.generatedMax) return `stopped at ${total} generated states`;
  const bytes =
    (store.states.length +
      store.parents.length +
      store.labels.length +
      store.table.length +
      (store.hasOwnKeys ? store.keys.length : 0)) *
      4 +
    exploration.model.machine.u.size * BYTES_PER_VALUE +
    (exploration.edges?.from.length ?? 0) * 8;
  if (budget.memoryBytesMax !== undefined && bytes > budget.memoryBytesMax)
    return `stopped at about ${Math.round(bytes / 1_000_000)} MB`;
  return budget.shouldStop?.();
}

function addEdge(edges: Edges, from: number, to: number): void {
  if (edges.count === edges.from.length) {
    edges.from = enlarge(edges.from);
    edges.to = enlarge(edges.to);
  }
  edges.from[edges.count] = from;
  edges.to[edges.count++] = to;
}

function enlarge(array: Int32Array): Int32Array {
  const bigger = new Int32Array(array.length * 2);
  bigger.set(array);
  return bigger;
}
