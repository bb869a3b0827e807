/** Folded time: the diagram shortens the waits between the steps of a failure, so that all of them fit in one view. */

type Span = { readonly fromUs: number; readonly toUs: number };

/** The spans are in order, and each is drawn as if it lasted `lengthUs`. */
export type Folds = { readonly spans: readonly Span[]; readonly lengthUs: number };

export type View = Span & { readonly folds?: Folds | undefined };

const FOLDS_MAX = 6;
/** The time that stays unfolded between two steps is at least this, and this many times their usual distance. */
const KEPT_US_MIN = 2_000;
const KEPT_GAPS = 4;
/** Of the time that stays unfolded. */
const FOLD_SHARE = 0.07;

/** A view of all these times, with a margin. */
export function foldedView(times: readonly number[]): View {
  const sorted = [...new Set(times)].sort((x, y) => x - y);
  const gaps = sorted.slice(1).map((toUs, i) => ({ fromUs: sorted[i]!, toUs }));
  const lengths = gaps.map(({ fromUs, toUs }) => toUs - fromUs).sort((x, y) => x - y);
  const usualUs = lengths.length < 2 ? 0 : lengths[(lengths.length - 1) >> 1]!;
  const keptUs = Math.max(KEPT_US_MIN, KEPT_GAPS * usualUs, (lengths.at(-FOLDS_MAX - 1) ?? 0) / 2);
  const spans = gaps
    .filter(({ fromUs, toUs }) => toUs - fromUs > 2 * keptUs)
    .map(({ fromUs, toUs }) => ({ fromUs: fromUs + keptUs / 2, toUs: toUs - keptUs / 2 }));
  const firstUs = sorted[0]!;
  const lastUs = sorted.at(-1)!;
  const shownUs = spans.reduce((sum, { fromUs, toUs }) => sum - (toUs - fromUs), lastUs - firstUs);
  const marginUs = shownUs * 0.12 + 1_000;
  const folds = spans.length === 0 ? undefined : { spans, lengthUs: Math.min(keptUs, shownUs * FOLD_SHARE) };
  return { fromUs: firstUs - marginUs, toUs: lastUs + marginUs, folds };
}

/** Where a time lies on the axis, in microseconds of unfolded time. */
export function placeOf({ folds }: View, timeUs: number): number {
  let place = timeUs;
  if (folds !== undefined)
    for (const { fromUs, toUs } of folds.spans)
      if (timeUs > fromUs) place -= (Math.min(timeUs, toUs) - fromUs) * (1 - folds.lengthUs / (toUs - fromUs));
  return place;
}

/** The inverse of `placeOf`. */
export function timeOf({ folds }: View, place: number): number {
  let timeUs = place;
  if (folds !== undefined)
    for (const { fromUs, toUs } of folds.spans)
      if (timeUs > fromUs) timeUs += Math.min(timeUs - fromUs, folds.lengthUs) * ((toUs - fromUs) / folds.lengthUs - 1);
  return timeUs;
}

/** The time at a share of the view's width: 0 is its left edge, and 1 its right. */
export function timeIn(view: View, share: number): number {
  const from = placeOf(view, view.fromUs);
  return timeOf(view, from + share * (placeOf(view, view.toUs) - from));
}

/** The view between two shares of this one's width. */
export function reframed(view: View, from: number, to: number): View {
  return { ...view, fromUs: timeIn(view, from), toUs: timeIn(view, to) };
}
