/** Builds counterexamples from the explored state graph, and formats them as TLC does or as ITF JSON. */
import { describeError, describeRange, fail } from "../errors.ts";
import type { ActionLabel } from "../eval/compiler.ts";
import type { Formula, Model } from "../eval/model.ts";
import { showValue } from "../values/print.ts";
import type { Value } from "../values/types.ts";
import { type AlgorithmStep, algorithmSteps } from "./algorithm-steps.ts";
import { inStep } from "./checks.ts";
import { asTlaError, type Exploration, type Violation } from "./explore.ts";
import type { Lasso } from "./liveness.ts";
import { readState } from "./store.ts";

/** One state of a behaviour; `action` led to it and is undefined for the first. */
export type TraceState = { readonly action: ActionLabel | undefined; readonly values: readonly Value[] };
export type Counterexample = {
  readonly variables: readonly string[];
  readonly states: readonly TraceState[];
  /**
   * For a liveness violation, the index of the state that follows the last state. If it is the last index, the
   * behaviour stutters forever.
   */
  readonly loopsTo: number | undefined;
  /** The fields of the ALIAS record for each state. Undefined if the configuration has no ALIAS. */
  readonly aliases: readonly (readonly (readonly [string, Value])[])[] | undefined;
  /** A caveat, such as why ALIAS could not be evaluated. */
  readonly note?: string | undefined;
  /** The steps in PlusCal terms, if they belong to a PlusCal algorithm. Absent if an ALIAS is shown. */
  readonly steps?: readonly AlgorithmStep[] | undefined;
};

export function counterexampleOf(exploration: Exploration, violation: Violation): Counterexample {
  const { model, store } = exploration;
  const path: TraceState[] = [];
  for (let index = violation.at; index !== -1; index = store.parents[index]!) path.unshift(stateAt(exploration, index));
  if (violation.last !== undefined)
    path.push(traceState(model, violation.last!.codes, path.length === 0 ? -1 : violation.last!.label));
  return finish(exploration, path, undefined, violation.error?.message);
}

export function counterexampleOfLasso(exploration: Exploration, lasso: Lasso): Counterexample {
  const states = lasso.states.map((index, i) => {
    const state = stateAt(exploration, index);
    return i === 0
      ? { ...state, action: undefined }
      : { ...state, action: labelBetween(exploration, lasso.states[i - 1]!, index) ?? state.action };
  });
  return finish(exploration, states, lasso.loopsTo);
}

function stateAt(exploration: Exploration, index: number): TraceState {
  const codes = new Int32Array(exploration.store.width);
  readState(exploration.store, index, codes);
  return traceState(
    exploration.model,
    codes,
    exploration.store.parents[index] === -1 ? -1 : exploration.store.labels[index]!,
  );
}

function traceState(model: Model, codes: Int32Array, label: number): TraceState {
  const { u } = model.machine;
  return { action: label < 0 ? undefined : model.labels[label], values: Array.from(codes, (code) => u.decode(code)) };
}

/** Returns the action that leads from one stored state to another, by regenerating the successors of the first. */
function labelBetween(exploration: Exploration, from: number, to: number): ActionLabel | undefined {
  const { model, checks, store } = exploration;
  const m = model.machine;
  const source = new Int32Array(store.width);
  const target = new Int32Array(store.width);
  readState(store, from, source);
  readState(store, to, target);
  m.current = Array.from(source, (code) => m.u.decode(code));
  m.next = new Array<Value | undefined>(store.width);
  m.target = m.next;
  let found = -1;
  checks.next!(() => {
    if (m.next.some((value, i) => value === undefined || m.u.encode(value) !== target[i])) return false;
    found = m.label;
    return true;
  });
  return found < 0 ? undefined : model.labels[found];
}

function finish(
  exploration: Exploration,
  states: readonly TraceState[],
  loopsTo: number | undefined,
  failure?: string,
): Counterexample {
  const { model, checks } = exploration;
  const { alias } = checks;
  const plain = { variables: model.variables, states, loopsTo, aliases: undefined };
  if (alias === undefined) return { ...plain, steps: algorithmSteps(model, states, failure) };
  try {
    return { ...plain, aliases: states.map((_state, i) => aliasOf(model, alias, states, i, loopsTo)) };
  } catch (error) {
    // If the ALIAS fails, still report the counterexample, with plain states and a note.
    return { ...plain, note: `ALIAS ${alias.name} cannot be shown: ${describeError(asTlaError(error))}` };
  }
}

function aliasOf(
  model: Model,
  alias: Formula,
  states: readonly TraceState[],
  i: number,
  loopsTo: number | undefined,
): (readonly [string, Value])[] {
  const state = states[i]!;
  model.machine.level = i + 1;
  model.machine.trace = () => states.slice(0, i + 1).map(({ values }) => values);
  const next = states[i + 1] ?? states[loopsTo ?? i] ?? state;
  const value = model.machine.u.normalise(inStep(model, state.values, [...next.values], alias.evaluate));
  if (typeof value !== "object" || value.kind !== "fcn") return fail(`it must be a record, found ${showValue(value)}`);
  return value.domain.elements.map(
    (name, at) =>
      [typeof name === "object" && name.kind === "string" ? name.text : showValue(name), value.values[at]!] as const,
  );
}

/** Formats a counterexample as TLC does. */
export function showCounterexample(counterexample: Counterexample): string {
  const { states, variables, aliases } = counterexample;
  const blocks = states.map((state, i) => {
    const title =
      state.action === undefined
        ? i === 0
          ? "<Initial predicate>"
          : "<Action>"
        : `<${state.action.name} ${describeRange(state.action.span)}>`;
    const pairs = aliases?.[i] ?? variables.map((name, at) => [name, state.values[at]!] as const);
    const lines = pairs.map(([name, value]) => `${pairs.length > 1 ? "/\\ " : ""}${name} = ${showValue(value)}`);
    return [`State ${i + 1}: ${title}`, ...lines].join("\n");
  });
  blocks.push(...loopLines(counterexample));
  if (counterexample.note !== undefined) blocks.push(counterexample.note);
  return blocks.join("\n\n");
}

function loopLines({ states, loopsTo }: Counterexample): string[] {
  if (loopsTo === undefined) return [];
  return [loopsTo === states.length - 1 ? `State ${states.length + 1}: Stuttering` : `Back to state ${loopsTo + 1}`];
}

/** Formats the first state and the steps of a PlusCal algorithm; undefined if the counterexample has none. */
export function showSteps(counterexample: Counterexample): string | undefined {
  const { states, variables, steps } = counterexample;
  if (steps === undefined) return undefined;
  const initial = variables.map((name, at) => `    ${name} = ${showValue(states[0]!.values[at]!)}`);
  const lines = steps.flatMap(({ process, self, procedure, label, module, line, changes }, i) => {
    const actor = process === null ? "" : `process ${process} = ${self} at `;
    const title = `${actor}${label}${procedure === null ? "" : ` in ${procedure}`}, line ${line} of module ${module}`;
    if (changes === null) return `Failed step: ${title}`;
    return [`State ${i + 2}: ${title}`, ...Object.entries(changes).map((change) => `    ${change.join(" := ")}`)];
  });
  return ["State 1: initial", ...initial, ...lines, ...loopLines(counterexample)].join("\n");
}

/**
 * Converts a value to Apalache's Informal Trace Format (ITF), which allows no JSON numbers and reserves keys that begin
 * with "#".
 */
export function toItf(value: Value): unknown {
  if (typeof value === "number") return { "#bigint": String(value) };
  if (typeof value !== "object") return value;
  switch (value.kind) {
    case "string":
    case "model":
      return value.text;
    case "set":
      return { "#set": value.elements.map(toItf) };
    case "fcn": {
      if (value.isTuple) return value.values.map(toItf);
      const names = value.domain.elements;
      if (!names.every((name) => typeof name === "object" && name.kind === "string" && !name.text.startsWith("#"))) {
        return { "#map": names.map((name, i) => [toItf(name), toItf(value.values[i]!)]) };
      }
      return Object.fromEntries(
        names.map((name, i) => [
          typeof name === "object" && name.kind === "string" ? name.text : "",
          toItf(value.values[i]!),
        ]),
      );
    }
    default:
      return { "#unserializable": showValue(value) };
  }
}

/** The parts of a behaviour that an ITF document contains. */
type PlainBehaviour = Pick<Counterexample, "variables"> & {
  readonly states: readonly {
    readonly action: { readonly name: string } | undefined;
    readonly values: readonly Value[];
  }[];
  readonly loopsTo?: number | undefined;
};

/** Converts a behaviour to a JSON document in Apalache's Informal Trace Format (ITF). */
export function counterexampleToItf({ variables, states, loopsTo }: PlainBehaviour): unknown {
  return {
    "#meta": { format: "ITF", "format-description": "https://apalache-mc.org/docs/adr/015adr-trace.html" },
    vars: variables,
    ...(loopsTo === undefined ? {} : { loop: loopsTo }),
    states: states.map((state, index) => ({
      "#meta": { index, ...(state.action === undefined ? {} : { action: state.action.name }) },
      ...Object.fromEntries(variables.map((name, at) => [name, toItf(state.values[at]!)])),
    })),
  };
}
