/** Chooses the record that is selected when a run's page opens, and the visible time range around it. */
import type { PageActivity } from "../page-data.ts";
import { foldedView, placeOf, reframed, timeOf, type View } from "./folds.ts";
import type { RunModel } from "./model.ts";

/**
 * Returns the record of an operation's completion, or of its invocation if it never completed. Null if the page lacks
 * that record.
 */
export function recordOf(model: RunModel, operation: number): number | null {
  const { callUs, returnUs, host } = model.page.operations[operation]!;
  const wanted = returnUs ?? callUs;
  for (let i = model.firstAt(wanted); i < model.count && model.timeUs[i] === wanted; i++) {
    if (model.host[i] === host && model.actionOf(i).startsWith("client.")) return i;
  }
  return null;
}

/**
 * Returns the record at which the failure became visible. In order of preference, that is the explanation's violating
 * step, the last operation of the proof, a monitor's violation, or the last record, since an uncaught error ends the
 * run.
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

/** Returns the step at which a service first went wrong, which may be long before the failure became visible. */
function causeOf({ page: { service } }: RunModel): PageActivity | undefined {
  return service?.steps[service.cause ?? -1];
}

function provingOf({ page }: RunModel): readonly number[] {
  return page.properties.flatMap(({ proof }) => proof);
}

/**
 * Returns the steps of the explanation, each with its first record on a host. `record` is null if the page has no such
 * record.
 */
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

/**
 * Returns the initial view, which covers the explanation's steps and the operations that prove the violation. Without
 * either, it covers all records of the page.
 */
export function firstView(model: RunModel): View {
  const { window, operations } = model.page;
  const proof = provingOf(model).map((place) => operations[place]!);
  const steps = stepsIn(model).map(({ timeUs }) => timeUs);
  // Leave a long proof out of the view, because it would squeeze the steps together.
  const calls = steps.length > 0 && proof.length > PROOF_MAX ? [] : proof;
  const times = [...steps, ...calls.flatMap(({ callUs, returnUs }) => [callUs, returnUs ?? callUs])];
  return times.length === 0 ? (window ?? wholeOf(model)) : within(model, foldedView(times));
}

const PROOF_MAX = 4;
/** The margin after the end of the run, as a share of the view's width, so that the last record is not on the edge. */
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
