/** Chooses the record that is selected when a run's page opens, and the visible time range around it. */
import { STATUS_AFTER } from "../host-states.ts";
import type { PageActivity, PageRole } from "../page-data.ts";
import { recordAtAddress } from "./address.ts";
import { foldedView, placeOf, reframed, timeOf, type View } from "./folds.ts";
import type { RunModel } from "./model.ts";

/**
 * Returns the record of an operation's completion, or of its invocation if it never completed. Null if the page lacks
 * that record.
 */
export function recordOf(model: RunModel, operation: number): number | null {
  const { callUs, returnUs, host, process } = model.page.operations[operation]!;
  const wanted = returnUs ?? callUs;
  for (let i = model.firstAt(wanted); i < model.count && model.timeUs[i] === wanted; i++) {
    const action = model.actionOf(i);
    const isOwnEnd = action.startsWith("client.") && (action === "client.invoke") === (returnUs === null);
    // A client may have several open operations, so also compare the process number if the record's data is unpacked.
    if (model.host[i] === host && isOwnEnd && (model.dataOf(i)["process"] ?? process) === process) return i;
  }
  return null;
}

/** Returns the record with which a host took a role, went down or was paused. Null if the page lacks that record. */
export function recordAt(model: RunModel, { host, role, fromUs }: PageRole): number | null {
  for (let i = model.firstAt(fromUs); model.timeUs[i] === fromUs; i++)
    if (model.host[i] === host && (STATUS_AFTER.get(model.actionOf(i)) ?? model.dataOf(i)["role"]) === role) return i;
  return null;
}

/**
 * Returns the record at which the failure became visible. In order of preference, that is the explanation's violating
 * step, the violating operation, a monitor's violation, or the last record, since an uncaught error ends the
 * run.
 */
export function failureOf(model: RunModel): number | null {
  const wrong = stepsIn(model).find(({ mark }) => mark.includes("violation"))?.record ?? null;
  const { violation, proof } = model.page.properties.find(({ verdict }) => verdict === "invalid") ?? {};
  const operation = violation ?? proof?.at(-1);
  if (wrong !== null) return wrong;
  if (operation !== undefined) return recordOf(model, operation);
  if (model.page.verdict !== "failed" || model.count === 0) return null;
  const wrongUs = model.page.properties.find(({ verdict }) => verdict === "invalid")?.timeUs;
  const from = Math.min(model.firstAt(wrongUs ?? 0), model.count - 1);
  const violated = model.action.indexOf(model.page.actions.indexOf("property.violated"), from);
  if (wrongUs === undefined) return violated < 0 ? model.count - 1 : violated;
  return model.timeUs[violated] === wrongUs ? violated : from;
}

/**
 * Returns the record to select when the page opens: the one that the URL fragment `address` names, or without a
 * fragment, the record of the failure's cause or of the failure itself.
 */
export function firstSelection(model: RunModel, address: string): number | null {
  return address === "" ? (causeOf(model)?.record ?? failureOf(model)) : recordAtAddress(model, address);
}

/** Returns the step at which a service first went wrong, which may be long before the failure became visible. */
function causeOf({ page: { service } }: RunModel): PageActivity | undefined {
  return service?.steps[service.cause ?? -1];
}

function provingOf({ page }: RunModel): readonly number[] {
  return page.properties.flatMap(({ proof }) => proof);
}

type Step = Pick<PageActivity, "record" | "timeUs" | "mark" | "text"> & { readonly source?: string };

/** Returns the steps of the explanation. `record` is null for a step outside the page's part of a long run. */
export function stepsIn({ page: { explanation, window }, count }: RunModel): readonly Step[] {
  return (explanation?.lines ?? []).flatMap(({ text, step }) => {
    if (step === null) return [];
    const record = step.record - (window?.first ?? 0);
    return { ...step, text, record: record >= 0 && record < count ? record : null };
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

/** Returns the view zoomed around the selected record, or around the view's middle if that record is not visible. */
export function zoomed(model: RunModel, view: View, factor: number, selected: number | null): View {
  const share = selected === null ? -1 : shareOf(view, model.timeUs[selected]!);
  const at = share >= 0 && share <= 1 ? share : 0.5;
  return within(model, reframed(view, at - at * factor, at + (1 - at) * factor));
}

/**
 * Returns a view at the same scale that shows the record. If the record is in a compressed idle period (a fold), the
 * new view compresses nothing.
 */
export function revealing(model: RunModel, view: View, record: number | null): View {
  if (record === null) return view;
  const timeUs = model.timeUs[record]!;
  const share = shareOf(view, timeUs);
  if (view.folds?.spans.some(({ fromUs, toUs }) => fromUs < timeUs && timeUs < toUs) !== true)
    return share >= 0 && share <= 1 ? view : moved(model, view, share - 0.5);
  const halfUs = (placeOf(view, view.toUs) - placeOf(view, view.fromUs)) / 2;
  return within(model, { fromUs: timeUs - halfUs, toUs: timeUs + halfUs });
}

/** Returns the position of a time as a fraction of the view's width. */
function shareOf(view: View, timeUs: number): number {
  const from = placeOf(view, view.fromUs);
  return (placeOf(view, timeUs) - from) / (placeOf(view, view.toUs) - from);
}
