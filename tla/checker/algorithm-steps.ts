/**
 * Describes a behaviour in terms of its PlusCal algorithm: which process took each step, at which label, and what it
 * changed.
 */
import { undo } from "../eval/machine.ts";
import { formulaAt, type Model } from "../eval/model.ts";
import type { Scope } from "../eval/scope.ts";
import type { ActionLabel } from "../eval/compiler.ts";
import { elementsOf } from "../modules/native.ts";
import type { StepOrigin } from "../pluscal/translate.ts";
import { type NamedAction, namedAction } from "../trace/trace-model.ts";
import { showValue } from "../values/print.ts";
import type { Value } from "../values/types.ts";
import { inState, inStep } from "./checks.ts";
import { asTlaError } from "./explore.ts";

export type AlgorithmStep = {
  /**
   * The name of the process that took the step; `self` is its identifier. Null if the algorithm has no processes, or
   * the process is unknown.
   */
  readonly process: string | null;
  readonly self: string | null;
  readonly procedure: string | null;
  /** The PlusCal label at which the step starts. For a step from outside the algorithm, the name of the TLA+ action. */
  readonly label: string;
  readonly module: string;
  readonly line: number;
  /**
   * The new values, keyed by variable or by element, such as `pc[1]`. Null for a last step that failed with an error.
   */
  readonly changes: { readonly [target: string]: string } | null;
};

type State = { readonly action: ActionLabel | undefined; readonly values: readonly Value[] };
type Candidate = { readonly origin: StepOrigin; readonly scope: Scope; readonly isInRoot: boolean };
type Actor = Omit<AlgorithmStep, "changes">;
type Test = (action: NamedAction, args: readonly Value[]) => boolean;

/**
 * Describes each step of a behaviour in PlusCal terms. Undefined if no step belongs to an algorithm. `failure` is the
 * message of the error that ended the behaviour.
 */
export function algorithmSteps(model: Model, states: readonly State[], failure?: string): AlgorithmStep[] | undefined {
  const candidates = candidatesOf(model);
  if (candidates.length === 0 || states.length === 0) return undefined;
  const m = model.machine;
  const { print } = m.surroundings;
  // Silence Print, because the steps are evaluated a second time.
  Object.assign(m.surroundings, { print: () => {} });
  const actors = states.slice(1).map(({ action, values }, i) => {
    const from = states[i]!.values;
    const named = candidates.filter(
      ({ origin }) => origin.action === action?.name && origin.label.span.module === action.span.module,
    );
    const isTaken: Test = ({ holds, frame }, args) =>
      attempt(() => inStep(model, from, values, () => holds(frame(args)))) === true;
    if (named.length > 0) return findActor(model, named, from, isTaken) ?? actorOf(named[0]!.origin);
    // An action that wraps the algorithm, such as `Next /\ UNCHANGED history`, hides the label. Try every label
    // instead.
    return findActor(
      model,
      candidates.filter(({ isInRoot }) => isInRoot),
      from,
      isTaken,
    );
  });
  const last = states.at(-1)!.values;
  const failed =
    failure === undefined ? undefined : findActor(model, candidates, last, failsWith(model, last, failure));
  Object.assign(m.surroundings, { print });
  if (failed === undefined && actors.every((actor) => actor === undefined)) return undefined;
  const steps = actors.map((actor, i) => {
    const { action, values } = states[i + 1]!;
    const changes = model.variables.flatMap((name, at) => changesOf(name, states[i]!.values[at]!, values[at]!));
    return { ...(actor ?? actorOf({ label: action!, procedure: undefined })), changes: Object.fromEntries(changes) };
  });
  return failed === undefined ? steps : [...steps, { ...failed, changes: null }];
}

function candidatesOf({ compiler: { library }, scope: root }: Model): Candidate[] {
  return library.algorithms.flatMap(({ status, origins }) =>
    (library.scopesOf.get(status.module) ?? []).flatMap((scope) =>
      origins.map((origin) => ({
        origin,
        scope,
        isInRoot: root.names.get(origin.action) === scope.names.get(origin.action),
      })),
    ),
  );
}

function actorOf({ label, procedure }: Pick<StepOrigin, "label" | "procedure">): Actor {
  const { module, line } = label.span;
  return { process: null, self: null, procedure: procedure ?? null, label: label.name, module, line };
}

/** Returns the result of `evaluate`, or the error's message if it throws a TLA+ evaluation error. */
export function attempt<T>(evaluate: () => T): T | string {
  try {
    return evaluate();
  } catch (error) {
    return asTlaError(error).message;
  }
}

function findActor(
  model: Model,
  candidates: readonly Candidate[],
  state: readonly Value[],
  test: Test,
): Actor | undefined {
  for (const { origin, scope } of candidates) {
    const entity = scope.names.get(origin.action);
    // Skip a parameterized instance of the module, because its arguments are not known here.
    if (entity?.kind !== "definition" || entity.up !== undefined) continue;
    const action = attempt(() => namedAction({ ...model, scope }, origin.action));
    if (typeof action === "string") continue;
    if (origin.processes.length === 0 && test(action, [])) return actorOf(origin);
    for (const { name, ids } of origin.processes) {
      const all = attempt(() =>
        elementsOf(model.machine, inState(model, state, formulaAt(model, name, ids, scope).evaluate)),
      );
      const self = typeof all === "string" ? undefined : all.find((id) => test(action, action.arity === 0 ? [] : [id]));
      if (self !== undefined) return { ...actorOf(origin), process: name, self: showValue(self) };
    }
  }
  return undefined;
}

function failsWith({ machine: m }: Model, state: readonly Value[], failure: string): Test {
  return ({ run, frame }, args) => {
    const mark = m.trail.length;
    m.current = [...state];
    m.next = new Array<Value | undefined>(state.length);
    m.target = m.next;
    const outcome = attempt(() => run(frame(args), () => false));
    undo(m, mark);
    return outcome === failure;
  };
}

/**
 * Returns the change to a variable as [target, new value] pairs. If only one element of a function changed, the target
 * is that element.
 */
function changesOf(target: string, before: Value, after: Value): [string, string][] {
  if (before === after) return [];
  const isFunction = (value: Value) => typeof value === "object" && value.kind === "fcn";
  if (isFunction(before) && isFunction(after) && before.domain === after.domain) {
    const [at, ...others] = [...after.values.keys()].filter((i) => before.values[i] !== after.values[i]);
    if (at !== undefined && others.length === 0)
      return changesOf(`${target}[${showValue(after.domain.elements[at]!)}]`, before.values[at]!, after.values[at]!);
  }
  return [[target, showValue(after)]];
}
