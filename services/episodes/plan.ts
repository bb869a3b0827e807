/** Plans the runs of episodes: one for each write of the flows, and one for the remaining steps of each flow. */
import type { PlannedOperation } from "../../run/scenario.ts";
import { isWrite } from "../definition.ts";
import {
  type Flow,
  isSetup,
  methodOf,
  namesOf,
  REFERENCE,
  referencesOf,
  routeOfStep,
  type Step,
} from "../flows/flow.ts";

/** The `value` of the operation that runs one episode. Step indexes count from 0. */
export type EpisodeValue = {
  readonly flow: string;
  readonly step: number;
  /** For a race: the index of the step that runs while `step` is suspended. */
  readonly with?: number;
  readonly hasOtherValues?: true;
  readonly hasOtherAccount?: true;
  /** For a crash or an outage: run the test even if the step has no work after its response. */
  readonly isAlways?: true;
  /** The index of another step of the flow with the same route, which this run has already tested. */
  readonly like?: number;
  /** The number of further steps with this route that no run tests. */
  readonly omitted?: number;
};

/**
 * Maximum number of steps with the same route that get a run of their own. They must differ in body fields or status.
 */
const FORMS_MAX = 3;
/**
 * How many further steps with the same route a run tests. It takes the last ones of the flow, which are nearest to any
 * limit.
 */
const REPEATS_MAX = 2;
/**
 * Matches references to cookies and to the CSRF tokens of forms. Unlike the ids in a form, these belong to one session.
 */
const FORM_TOKEN = /\{\{[\w-]+\.(?:jar\.|html\.submitted\.[^{}]*(?:token|[cx]srf|nonce))[^{}]*\}\}/gi;

export function planEpisodes(flows: readonly Flow[], isExhaustive = false, searches = false): PlannedOperation[][] {
  const forms = new Map<string, Set<string>>();
  const isNew = (step: Step): boolean => {
    const route = namesOf(step).join();
    const form = `${step.status ?? ""} ${JSON.stringify(step.body ?? null).match(/"[^"]*":/g)}`;
    const known = forms.get(`${isTested(step)} ${route}`) ?? new Set();
    if (known.has(form) || known.size === FORMS_MAX) return false;
    forms.set(`${isTested(step)} ${route}`, known.add(form));
    return true;
  };
  const writes: PlannedOperation[][] = [];
  const others: PlannedOperation[][] = [];
  const planned = new Set<Step>();
  const isLeft = (step: Step, route: unknown): boolean =>
    !planned.has(step) && isTested(step) && routeOfStep(step) === route;
  // Prefer steps of longer flows, which offer more requests to race with.
  for (const flow of flows.toSorted((x, y) => y.steps.length - x.steps.length)) {
    const chosen = [...flow.steps.keys()].filter((index) => isExhaustive || isNew(flow.steps[index]!));
    for (const index of chosen) planned.add(flow.steps[index]!);
    for (const like of chosen.filter((each) => isTested(flow.steps[each]!))) {
      const route = routeOfStep(flow.steps[like]!);
      const repeats = [...flow.steps.keys()].filter((i) => isLeft(flow.steps[i]!, route)).slice(-REPEATS_MAX);
      for (const index of repeats) planned.add(flow.steps[index]!);
      writes.push([
        ...episodesOf(flow, like, isExhaustive || writes.length === 0),
        ...repeats.flatMap((index) => episodesOf(flow, index, false).map((each) => extended(each, { like }))),
      ]);
    }
    const rest = chosen
      .filter((each) => !isTested(flow.steps[each]!) && !isSetup(flow.steps[each]!))
      .map((index) => operationOf("other", flow, index));
    if (rest.length > 0) others.push(rest);
  }
  for (const run of writes) {
    const omitted = flows.flatMap(({ steps }) => steps).filter((step) => isLeft(step, run[0]!.key)).length;
    if (omitted > 0) run[0] = extended(run[0]!, { omitted });
  }
  // State searches come last, so that they do not affect the other episodes of a run.
  for (const run of searches ? [...writes, ...others] : [])
    for (const each of run.filter(({ f }, i) => i === 0 || f === "other")) {
      const { flow, step } = each.value as EpisodeValue;
      run.push({ ...each, f: "search", value: { flow, step } });
    }
  return [...writes, ...others];
}

function extended(operation: PlannedOperation, more: Partial<EpisodeValue>): PlannedOperation {
  return { ...operation, value: { ...(operation.value as EpisodeValue), ...more } };
}

/**
 * Returns the indexes of the other steps that can be sent at the position `index`, nearest first. Steps with identical
 * requests are listed once.
 */
export function partnersOf({ steps }: Flow, index: number): number[] {
  const names = steps.slice(0, index).map(({ name }) => name);
  const formOf = ({ request, as, headers, body }: Step): string => JSON.stringify([request, as, headers, body]);
  const forms = new Set([formOf(steps[index]!)]);
  return [...steps.keys()]
    .sort((x, y) => Math.abs(x - index) - Math.abs(y - index) || x - y)
    .filter((i) => !isSetup(steps[i]!) && referencesOf(steps[i]!).every((name) => names.includes(name)))
    .filter((i) => !forms.has(formOf(steps[i]!)) && forms.add(formOf(steps[i]!)));
}

/**
 * Returns the step as sent by another account that has logged in earlier, with that account's cookies and header
 * values. Undefined if that is not possible.
 */
export function asOtherAccount({ steps }: Flow, index: number): Step | undefined {
  const step = steps[index]!;
  const earlier = steps.slice(0, index);
  const as = earlier.find((each) => each.as !== step.as && !isSetup(each));
  if (as === undefined || /password/i.test(JSON.stringify(step.body ?? null))) return undefined;
  let isComplete = true;
  const swapped = (text: string): string =>
    text.replace(REFERENCE, (_, name: string, part: string, path: string) => {
      const route = namesOf(earlier.find((each) => each.name === name)!).join();
      const twin = earlier.findLast(
        (each) => each.as === as.as && each.name !== undefined && namesOf(each).join() === route,
      );
      isComplete &&= twin !== undefined;
      return `{{${twin?.name}.${part}${path}}}`;
    });
  const headers = Object.entries(step.headers ?? {}).map(([name, value]) => [
    name,
    /idempoten/i.test(name) ? `other-${value}` : name === "referer" ? value : swapped(value),
  ]);
  const body = JSON.stringify(step.body)?.replace(FORM_TOKEN, swapped);
  const { as: _own, ...rest } = { ...step, ...(body && { body: JSON.parse(body) }) };
  return isComplete
    ? { ...rest, ...(as.as === undefined ? {} : { as: as.as }), headers: Object.fromEntries(headers) }
    : undefined;
}

export function isTested(step: Step): boolean {
  return isWrite(methodOf(step)) && (step.status ?? 200) < 400;
}

function episodesOf(flow: Flow, index: number, isFirst: boolean): PlannedOperation[] {
  const hasValues = /\$(?:id|n)\b/.test(JSON.stringify(flow.steps[index]!.body ?? null));
  return [
    operationOf("race", flow, index, { with: index }),
    ...(hasValues ? [operationOf("race", flow, index, { with: index, hasOtherValues: true })] : []),
    ...(asOtherAccount(flow, index) ? [operationOf("race", flow, index, { with: index, hasOtherAccount: true })] : []),
    operationOf("repeat", flow, index),
    operationOf("crash", flow, index, isFirst ? { isAlways: true } : {}),
    ...partnersOf(flow, index).map((other) => operationOf("race", flow, index, { with: other })),
    operationOf("leak", flow, index),
    operationOf("outage", flow, index, isFirst ? { isAlways: true } : {}),
  ];
}

function operationOf(f: string, flow: Flow, step: number, more: Partial<EpisodeValue> = {}): PlannedOperation {
  return {
    process: 0,
    afterUs: 1_000,
    f,
    key: routeOfStep(flow.steps[step]!),
    value: { flow: flow.name, step, ...more },
  };
}
