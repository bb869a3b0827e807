/** The runs of episodes: one for each write of the flows, and one for the other steps of a flow. */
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

/** The `value` of an episode's operation. Steps count from 0. */
export type EpisodeValue = {
  readonly flow: string;
  readonly step: number;
  /** For a race: the step that runs while this one is held. */
  readonly with?: number;
  readonly hasOtherValues?: true;
  readonly hasOtherAccount?: true;
  /** For a crash or an outage: it is tested even if the step has no work after its response. */
  readonly isAlways?: true;
  /** Another step of the flow with the same route, which this run has tested. */
  readonly like?: number;
  /** How many more steps with this route no run tests. */
  readonly omitted?: number;
};

/** Steps with the same route are tested separately if their bodies have other fields, up to this many. */
const FORMS_MAX = 3;
/** Of the other steps with that route in its flow, a run tests the last ones, which are nearest to any limit. */
const REPEATS_MAX = 2;
/** It belongs to a session, unlike the ids in a form. */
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
  const [writes, others]: PlannedOperation[][][] = [[], []];
  const planned = new Set<Step>();
  const isLeft = (step: Step, route: unknown): boolean =>
    !planned.has(step) && isTested(step) && routeOfStep(step) === route;
  // A longer flow has more partners for a race.
  for (const flow of flows.toSorted((x, y) => y.steps.length - x.steps.length)) {
    const chosen = [...flow.steps.keys()].filter((index) => isExhaustive || isNew(flow.steps[index]!));
    for (const index of chosen) planned.add(flow.steps[index]!);
    for (const like of chosen.filter((each) => isTested(flow.steps[each]!))) {
      const route = routeOfStep(flow.steps[like]!);
      const repeats = [...flow.steps.keys()].filter((i) => isLeft(flow.steps[i]!, route)).slice(-REPEATS_MAX);
      for (const index of repeats) planned.add(flow.steps[index]!);
      writes!.push([
        ...episodesOf(flow, like, isExhaustive || writes!.length === 0),
        ...repeats.flatMap((index) => episodesOf(flow, index, false).map((each) => extended(each, { like }))),
      ]);
    }
    const rest = chosen
      .filter((each) => !isTested(flow.steps[each]!) && !isSetup(flow.steps[each]!))
      .map((index) => operationOf("other", flow, index));
    if (rest.length > 0) others!.push(rest);
  }
  for (const run of writes!) {
    const omitted = flows.flatMap(({ steps }) => steps).filter((step) => isLeft(step, run[0]!.key)).length;
    if (omitted > 0) run[0] = extended(run[0]!, { omitted });
  }
  // Searches come last, so that they leave the other episodes of a run as they are.
  for (const run of searches ? [...writes!, ...others!] : [])
    for (const each of run.filter(({ f }, i) => i === 0 || f === "other")) {
      const { flow, step } = each.value as EpisodeValue;
      run.push({ ...each, f: "search", value: { flow, step } });
    }
  return [...writes!, ...others!];
}

function extended(operation: PlannedOperation, more: Partial<EpisodeValue>): PlannedOperation {
  return { ...operation, value: { ...(operation.value as EpisodeValue), ...more } };
}

/** The steps that can be sent in place of this one: one for each request, the nearest first. */
export function partnersOf({ steps }: Flow, index: number): number[] {
  const names = steps.slice(0, index).map(({ name }) => name);
  const formOf = ({ request, as, headers, body }: Step): string => JSON.stringify([request, as, headers, body]);
  const forms = new Set([formOf(steps[index]!)]);
  return [...steps.keys()]
    .sort((x, y) => Math.abs(x - index) - Math.abs(y - index) || x - y)
    .filter((i) => !isSetup(steps[i]!) && referencesOf(steps[i]!).every((name) => names.includes(name)))
    .filter((i) => !forms.has(formOf(steps[i]!)) && forms.add(formOf(steps[i]!)));
}

/** The step with the cookies, and the references in its headers, of another account that has logged in before it. */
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
