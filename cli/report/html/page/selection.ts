/** Which record the page begins with, and which part of the run is shown around it. */
import type { PageActivity } from "../page-data.ts";
import type { RunModel } from "./model.ts";
import type { View } from "./picture.ts";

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

/** A service's steps up to the cause, or what proves the failure, else what led to it, with a little room; the whole run where neither is known. */
export function firstView(model: RunModel): View {
  const { window, operations, explanation } = model.page;
  const cause = causeOf(model);
  if (cause !== undefined) {
    const firstUs = model.page.service!.steps[0]!.timeUs;
    const room = (cause.timeUs - firstUs) * 0.15 + 2_000;
    // The responses follow.
    return within(model, { fromUs: firstUs - room, toUs: cause.timeUs + 3 * room });
  }
  const proof = provingOf(model).map((place) => operations[place]!);
  const story = (explanation?.lines ?? []).flatMap(({ step }) => (step === null ? [] : [step.timeUs]));
  const times = proof.length > 0 ? proof.flatMap(({ callUs, returnUs }) => [callUs, returnUs ?? callUs]) : story;
  if (times.length === 0) return window ?? wholeOf(model);
  const [fromUs, toUs] = [Math.min(...times), Math.max(...times)];
  const room = (toUs - fromUs) * 0.15 + 5_000;
  return within(model, { fromUs: fromUs - room, toUs: toUs + room });
}

/** What happened last should not stand on the edge. */
const ROOM_BEHIND = 0.03;

export function within({ endUs }: RunModel, { fromUs, toUs }: View): View {
  const length = Math.min(Math.max(toUs - fromUs, 50), endUs / (1 - ROOM_BEHIND));
  const from = Math.min(Math.max(fromUs, 0), endUs - length * (1 - ROOM_BEHIND));
  return { fromUs: from, toUs: from + length };
}

export function wholeOf(model: RunModel): View {
  return within(model, { fromUs: 0, toUs: 2 * model.endUs });
}

export function moved(model: RunModel, view: View, share: number): View {
  const by = (view.toUs - view.fromUs) * share;
  return within(model, { fromUs: view.fromUs + by, toUs: view.toUs + by });
}

export function zoomed(model: RunModel, view: View, factor: number): View {
  const middle = (view.fromUs + view.toUs) / 2;
  const half = ((view.toUs - view.fromUs) / 2) * factor;
  return within(model, { fromUs: middle - half, toUs: middle + half });
}

export function around(model: RunModel, { fromUs, toUs }: View, timeUs: number): View {
  const half = (toUs - fromUs) / 2;
  return within(model, { fromUs: timeUs - half, toUs: timeUs + half });
}
