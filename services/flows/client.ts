/**
 * Executes flows in runs with random faults. All clients work on the same execution of a flow, so that they contend for
 * its rows.
 */
import type { Random } from "../../sim/random.ts";
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";
import { isOpen, isSuccess } from "../default-client/http-request.ts";
import type { Layout } from "../layout.ts";
import {
  type Flow,
  isExpected,
  isKeyed,
  isMailNeeded,
  isSetup,
  methodOf,
  referencesOf,
  routeOfStep,
  type Step,
} from "./flow.ts";
import { exchange } from "./exchange.ts";
import type { HttpResponse } from "./http.ts";
import { Session } from "./session.ts";
import { runSql, type SqlContext } from "./sql.ts";

/**
 * The `value` of an operation that sends one step of a flow. Without `step`, it sends the whole flow, as a check after
 * healing.
 */
export type FlowValue = { readonly flow: string; readonly step?: number; readonly n: number };

/** The progress of one execution of a flow. `claimed` holds the SQL setup steps that some client has begun. */
type Progress = { session: Session; readonly claimed: Set<Step>; readonly done: Set<Step> };

/**
 * The current execution of each flow, shared by all clients of a run. `count` is the number of executions begun so far.
 */
export type Executions = { readonly current: Map<Flow, Progress>; count: number };

const WHOLE_FLOW = "probe flow";
const PROBED_MAX = 5;
const ATTEMPTS = 3;
const BACKOFF_US = 100_000;
/**
 * Executions of flows are numbered from here, above all operation numbers, so that their `$id` and `$n` values differ.
 */
const FIRST_EXECUTION = 20_000;

export function flowChoices(flows: readonly Flow[]): { readonly flow: Flow; readonly step: number }[] {
  return flows.flatMap((flow) => flow.steps.flatMap((each, step) => (isSetup(each) ? [] : { flow, step })));
}

export function flowOperation(
  layout: Layout,
  random: Random,
  { flow, step }: { readonly flow: Flow; readonly step: number },
  n: number,
): Pick<PlannedOperation, "f" | "key" | "value"> {
  const chosen = flow.steps[step]!;
  const { name } = random.pick(layout.replicasOf(chosen.to ?? layout.front.group));
  return { f: routeOfStep(chosen), key: name, value: { flow: flow.name, step, n } };
}

/** Returns operations that send the longest flows in full after healing. Every step must get a status below 500. */
export function flowProbes(flows: readonly Flow[]): Pick<PlannedOperation, "f" | "key" | "value">[] {
  const longest = flows.toSorted((x, y) => y.steps.length - x.steps.length).slice(0, PROBED_MAX);
  return longest.map(({ name }) => ({ f: WHOLE_FLOW, key: name, value: { flow: name, n: 0 } }));
}

export function flowOf(flows: readonly Flow[], { value }: Pick<PlannedOperation, "value">): Flow | undefined {
  return flows.find(({ name }) => name === (value as FlowValue | null)?.flow);
}

export async function performFlow(
  context: SqlContext,
  flow: Flow,
  executions: Executions,
  { key, value }: PlannedOperation,
): Promise<Outcome> {
  const { host, layout, timeoutUs } = context;
  const { step: index, n } = value as FlowValue;
  const send = async (
    step: Step,
    session: Session,
    bodyNumber: number = session.number,
  ): Promise<HttpResponse | null> => {
    const request = session.requestOf(step, bodyNumber);
    if ("missing" in request) return null;
    if (isSetup(step)) return runSql(context, step, request);
    const nodes = layout.replicasOf(step.to ?? layout.front.group);
    const { name, port } = nodes.find((node) => node.name === key) ?? nodes[0]!;
    const isRetried = isKeyed(step) || ["GET", "PUT", "DELETE"].includes(request.method);
    for (let attempt = 1; ; attempt++) {
      const response = await exchange(context, { host: name, port: port! }, request).response;
      if (response.status !== null && response.outgoing && isMailNeeded(flow, step))
        await response.outgoing.untilMail();
      if ((response.status ?? 500) < 500 || !isRetried || attempt === ATTEMPTS) return response;
      await host.timers.sleep(BACKOFF_US << attempt);
    }
  };
  const fresh = (): Progress => ({
    session: new Session(FIRST_EXECUTION + ++executions.count),
    claimed: new Set(),
    done: new Set(),
  });
  if (index === undefined) {
    let { session } = fresh();
    for (const step of flow.steps) {
      const response = await send(step, session);
      if (response === null || (isSetup(step) && response.status === null)) continue;
      if ((response.status ?? 500) >= 500 && response.status !== step.status)
        return { type: "fail", error: `${routeOfStep(step)}: ${errorOf(response)}` };
      session = session.after(step, response);
    }
    return { type: "ok" };
  }
  const step = flow.steps[index];
  if (step === undefined) return { type: "fail", error: "the flow has no such step" };
  if (!executions.current.has(flow)) executions.current.set(flow, fresh());
  const progress = executions.current.get(flow)!;
  const advance = (each: Step, response: HttpResponse | null): void => {
    if (response === null || (response.status ?? 500) >= 500 || progress.done.has(each)) return;
    progress.done.add(each);
    if (isExpected(each, response)) progress.session = progress.session.after(each, response);
  };
  const named = new Set(flow.steps.flatMap(referencesOf));
  for (const earlier of flow.steps.slice(0, index)) {
    if (isSetup(earlier)) {
      // One client runs the SQL setup step, and the others wait for it.
      if (!progress.claimed.has(earlier)) {
        progress.claimed.add(earlier);
        advance(earlier, await send(earlier, progress.session));
      }
      for (let us = 0; !progress.done.has(earlier) && us < timeoutUs; us += BACKOFF_US)
        await host.timers.sleep(BACKOFF_US);
      if (progress.done.has(earlier)) continue;
      if (executions.current.get(flow) === progress) executions.current.delete(flow);
      return { type: "fail", error: `first ${routeOfStep(earlier)}: it did not finish` };
    }
    // First send the earlier steps that are referred to, and all POSTs, which may set a cookie or create what later
    // steps need.
    if (progress.done.has(earlier) || (methodOf(earlier) !== "POST" && !named.has(earlier.name!))) continue;
    const response = await send(earlier, progress.session);
    advance(earlier, response);
    if (response !== null && !progress.done.has(earlier))
      return { type: "fail", error: `first ${routeOfStep(earlier)}: ${errorOf(response)}` };
  }
  // A repeated step gets new values only if it is the first or has references. Any other, such as a login, must repeat
  // the values of its sign-up.
  const isNew = progress.done.has(step) && (index === 0 || referencesOf(step).length > 0);
  const response = await send(step, progress.session, isNew ? n : progress.session.number);
  advance(step, response);
  const isSpent = response === null || methodOf(step) === "DELETE" || [401, 404].includes(response.status ?? 0);
  if (isSpent && executions.current.get(flow) === progress) executions.current.delete(flow);
  if (response === null) return { type: "fail", error: "an earlier step has failed" };
  if (isSuccess(response)) return { type: "ok" };
  return { type: methodOf(step) !== "GET" && isOpen(response) ? "info" : "fail", error: errorOf(response) };
}

function errorOf(response: HttpResponse): string {
  return response.status === null ? response.error : `${response.status} ${response.text.slice(0, 80)}`;
}
