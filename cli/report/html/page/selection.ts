/** Which record the page begins with, and which part of the run is shown around it. */
import type { PageActivity } from "../page-data.ts";
import { foldedView, placeOf, reframed, timeOf, type View } from "./folds.ts";
import type { RunModel } from "./model.ts";

/** The record of an operation's answer; of its invocation where none came. */
export function recordOf(model: RunModel, operation: number): number | null {
  const { callUs, returnUs, host } = model.page.operations[operation]!;
  const wanted = returnUs ?? callUs;
  for (let i = model.firstAt(wanted); i < model.count && model.timeUs[i] === wanted; i++) {
    if (model.host[i] === host && model.actionOf(i).startsWith("client.")) return i;
  }
  return null;
}

/**
 * Where the failure was seen: the first wrong answer where the page explains it, the last answer that proves it, the
 * violation that a monitor found; else the end, as an uncaught error stops the run.
 */
export function failureOf(model: RunModel): number | null {
  const wrong = model.page.explanation?.lines.find(({ step }) => step?.mark.includes("violation") === true)?.step
    ?.event;
  const proof = provingOf(model);
  if (wrong !== undefined) return recordIn(model, wrong, "client.") ?? model.firstOf(wrong);
  if (proof.length > 0) return recordOf(model, proof.at(-1)!);
  if (model.page.verdict !== "failed" || model.count === 0) return null;
  const wrongUs = model.page.properties.find(({ verdict }) => verdict === "invalid")?.timeUs;
  if (wrongUs !== undefined) return Math.min(model.firstAt(wrongUs), model.count - 1);
  const violated = model.page.actions.indexOf("property.violated");
  const first = model.action.indexOf(violated);
  return violated < 0 || first < 0 ? model.count - 1 : first;
}

function recordIn(model: RunModel, event: number, action: string): number | null {
  for (let i = model.firstOf(event) ?? model.count; model.event[i] === event; i++)
    if (model.actionOf(i).startsWith(action)) return i;
  return null;
}

export function selectedByAddress(model: RunModel): number | null {
  const wanted = /event=(\d+)/.exec(location.hash)?.[1];
  const found = wanted === undefined ? -1 : model.event.indexOf(Number(wanted));
  return found < 0 ? null : found;
}

export function firstSelection(model: RunModel): number | null {
  return selectedByAddress(model) ?? causeOf(model)?.record ?? failureOf(model);
}

/** The step at which a service went wrong, which may be long before the failure shows. */
function causeOf({ page: { service } }: RunModel): PageActivity | undefined {
  return service?.steps[service.cause ?? -1];
}

function provingOf({ page }: RunModel): readonly number[] {
  return page.properties.flatMap(({ proof }) => proof);
}

/** The steps of the explanation, each with its first record on a host; null if the page has none. */
export function stepsIn(model: RunModel): readonly Pick<PageActivity, "record" | "timeUs" | "mark">[] {
  const { service, explanation } = model.page;
  if (service !== null && service.steps.length > 0) return service.steps;
  return (explanation?.lines ?? []).flatMap(({ text, step }) => {
    if (step === null) return [];
    const records: number[] = [];
    for (let i = model.firstOf(step.event) ?? model.count; model.event[i] === step.event; i++)
      if (model.host[i]! >= 0) records.push(i);
    return [{ ...step, record: records.find((i) => text.startsWith(model.hostOf(i))) ?? records[0] ?? null }];
  });
}

/** The steps from the needed fault to the violation, and the operations that prove it; the whole run if neither is known. */
export function firstView(model: RunModel): View {
  const { window, operations } = model.page;
  const proof = provingOf(model).map((place) => operations[place]!);
  const steps = stepsIn(model).map(({ timeUs }) => timeUs);
  // A long proof would crowd out the steps.
  const calls = steps.length > 0 && proof.length > PROOF_MAX ? [] : proof;
  const times = [...steps, ...calls.flatMap(({ callUs, returnUs }) => [callUs, returnUs ?? callUs])];
  return times.length === 0 ? (window ?? wholeOf(model)) : within(model, foldedView(times));
}

const PROOF_MAX = 4;
/** What happened last should not stand on the edge. */
const ROOM_BEHIND = 0.03;

export function within({ endUs }: RunModel, view: View): View {
  const from = placeOf(view, view.fromUs);
  const to = placeOf(view, view.toUs);
  const end = placeOf(view, endUs);
  const length = Math.min(Math.max(to - from, 50), end / (1 - ROOM_BEHIND));
  const left = Math.min(Math.max(from, 0), end - length * (1 - ROOM_BEHIND));
  return { ...view, fromUs: timeOf(view, left), toUs: timeOf(view, left + length) };
}

export function wholeOf(model: RunModel): View {
  return within(model, { fromUs: 0, toUs: 2 * model.endUs });
}

export function moved(model: RunModel, view: View, share: number): View {
  return within(model, reframed(view, share, 1 + share));
}

export function zoomed(model: RunModel, view: View, factor: number): View {
  return within(model, reframed(view, (1 - factor) / 2, (1 + factor) / 2));
}

export function around(model: RunModel, view: View, timeUs: number): View {
  const from = placeOf(view, view.fromUs);
  return moved(model, view, (placeOf(view, timeUs) - from) / (placeOf(view, view.toUs) - from) - 0.5);
}
