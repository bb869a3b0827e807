/** Enters each call of a participant's functions in the run's log, and decides which errors the test expects. */
import { isThenable, suggestion } from "../nemesis/issue.ts";
import { type Boot, type CallLog, callLogOf, type LoggedCall } from "../run/calls/call-log.ts";
import { callsOf } from "../run/place.ts";
import type { ScenarioContext } from "../run/scenario.ts";
import { isMistake } from "../run/verdict/text-kinds.ts";
import { quoted, UsageError } from "../runtime/errors.ts";
import type { Control } from "../sim/control.ts";
import type { Host } from "../sim/host.ts";
import { type Definition, TIMEOUT_US } from "./definition.ts";
import { type Contract, describe } from "./participant.ts";
import type { Step } from "./stress.ts";

export type Logged = {
  /** For each function that writes, an operation that calls it after the final reads. `id` is unique among these. */
  readonly lastWrites: { readonly [name: string]: (id: number) => Step };
  /** The functions that need not return, and for which the workload says what an error means. */
  readonly waiting?: readonly string[];
  /** The errors that are part of the workload, as aborts are for transactions. */
  readonly usualErrors?: readonly RegExp[];
};

type Named = Pick<Contract<never>, "workload" | "signatures">;
type Logger = {
  /** To be called at each boot. `invoke` carries out an operation outside the history. */
  ofParticipant(host: Host, context: ScenarioContext, invoke: (step: Step) => Promise<unknown>): View;
  /** For what a running participant or server offers. */
  ofHost(control: Control, context: ScenarioContext, name: string): View;
};
/** Returns the same functions, but their calls are logged. */
export type View = <Functions extends object>(functions: Functions) => Functions;

/** `exempt` are the functions whose errors and results say nothing about the system. */
type Policy = {
  readonly names: readonly string[];
  readonly exempt: readonly string[];
  readonly expectedErrors: readonly (string | RegExp)[];
  readonly usualErrors: readonly RegExp[];
};

/** Programs and their libraries have no common code for these errors, so their words decide. */
const TIMEOUT = /time[d -]*out|deadline.exceeded|\bin time\b|\bwithin \d/i;
const ABORTED_TRANSACTION =
  /\b(40001|40P01)\b|could not serialize|serialization (failure|error)|deadlock.(detected|found)|write.?conflict|transaction.*(abort|conflict|roll(ed)?.?back)|abort.*transaction/i;

const CAUSES_MAX = 3;
const FRAMES_MAX = 2;

/** Throws UsageError for an unknown name in `mayWait`. */
export function loggerOf(definition: Definition<never>, parts: Logged & Named): Logger {
  const { edition, expectedErrors = [], mayWait = [], timeoutUs = TIMEOUT_US } = definition;
  const { workload, signatures, lastWrites, waiting = [], usualErrors = [] } = parts;
  const names = [...new Set([...Object.keys(signatures).map((name) => name.replaceAll("?", "")), "state", "atRest"])];
  const stray = mayWait.find((name) => !names.includes(name));
  if (stray !== undefined) {
    const next = suggestion(stray, names, "Functions");
    throw new UsageError(`${workload}(): mayWait: no function ${quoted(stray)}. ${next}`);
  }
  const rules = { isStrict: edition !== undefined, timeoutUs, mayWait: [...waiting, ...mayWait] };
  const policyOf = ({ settings }: ScenarioContext): Policy => {
    const isCrowded = ["hasBursts", "isOpenLoop", "hasBulk"].some((name) => settings[name] === true);
    const usual = [ABORTED_TRANSACTION, ...usualErrors, ...(isCrowded ? [TIMEOUT] : [])];
    return { names, exempt: [...waiting, "atRest"], expectedErrors, usualErrors: usual };
  };
  return {
    ofParticipant(host, context, invoke) {
      const log = callLogOf(host.boot);
      if (log === undefined) return (functions) => functions;
      const writes = Object.entries(lastWrites).map(([f, stepOf]) => [f, (id: number) => invoke(stepOf(id))] as const);
      const boot = log.enrol(host.name, { rules, participants: context.clients, writes: new Map(writes) });
      return viewOf(log, boot, policyOf(context));
    },
    ofHost(control, context, name) {
      const log = callLogOf(control);
      if (log === undefined) return (functions) => functions;
      const known = log.boots.find(({ host }) => host === name);
      const boot = known ?? log.enrol(name, { rules, participants: context.clients, writes: new Map() });
      return viewOf(log, boot, policyOf(context));
    },
  };
}

function viewOf(log: CallLog, boot: Boot, policy: Policy): View {
  const threw = (call: LoggedCall, error: unknown): void => {
    const [text = "", ...causes] = chainOf(error);
    // The first text is how the failure's kind begins, so that a test can expect an error of one function.
    const texts = [`${call.f}() threw ${text}`, text, ...causes];
    const matches = (it: string | RegExp): boolean =>
      texts.some((each) => (typeof it === "string" ? each.includes(it) : each.search(it) >= 0));
    const says = (words: RegExp): boolean => !isMistake(text) && words.test([text, ...causes].join());
    const isExpected = policy.expectedErrors.some(matches);
    const isAllowed = policy.usualErrors.some(says) || policy.exempt.includes(call.f);
    log.end(call, says(TIMEOUT) && !isExpected ? "timed-out" : "ended");
    if (isExpected) log.expected.add(describe(error));
    else if (!isAllowed) log.threw(call, text, () => [...framesOf(error), ...causes.map((it) => `cause: ${it}`)]);
  };
  const returned = (call: LoggedCall, value: unknown): void =>
    log.end(call, policy.exempt.includes(call.f) ? "ended" : value === "refused" ? "refused" : "succeeded");
  const logged = (name: string, task: () => unknown, args: readonly unknown[]): unknown => {
    const call = log.begin(boot, name, args);
    try {
      const value = task();
      // A query builder runs again at each call of its `then`, so the caller gets the promise in its place.
      const promise = isThenable(value) ? Promise.resolve(value) : null;
      if (promise === null) returned(call, value);
      promise?.then(returned.bind(null, call), threw.bind(null, call));
      return promise ?? value;
    } catch (error) {
      threw(call, error);
      throw error;
    }
  };
  return <Functions extends object>(functions: Functions) => {
    // A participant may replace its functions while it runs, and they may need it as `this`.
    const get = (_: object, name: string): unknown => {
      const found = Reflect.get(functions, name);
      if (typeof found !== "function") return found;
      const bound = (...args: unknown[]): unknown => Reflect.apply(found, functions, args);
      return policy.names.includes(name) ? (...args: unknown[]) => logged(name, () => bound(...args), args) : bound;
    };
    return new Proxy({}, { get }) as Functions;
  };
}

/** The error and its causes, each with its code. */
function chainOf(error: unknown, depth = 0): string[] {
  const { cause, code, errors } = Object(error);
  const text = describe(error);
  const coded = ["string", "number"].includes(typeof code) && !text.includes(code) ? `${text} (${code})` : text;
  const next = cause ?? (Array.isArray(errors) ? errors[0] : undefined);
  return [coded, ...(next === undefined || depth === CAUSES_MAX ? [] : chainOf(next, depth + 1))];
}

function framesOf(error: unknown): string[] {
  const calls = typeof Object(error).stack === "string" ? callsOf(error as Error) : [];
  return calls.slice(0, FRAMES_MAX).map((call) => `    in ${call}`);
}
