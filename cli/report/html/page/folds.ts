/**
 * Folds the diagram's time axis: it compresses the idle periods between the steps of a failure, so that all steps fit
 * in one view.
 */

type Span = { readonly fromUs: number; readonly toUs: number };

/** The compressed periods of the time axis, in order. Each span is drawn as if it lasted `lengthUs`. */
export type Folds = { readonly spans: readonly Span[]; readonly lengthUs: number };

export type View = Span & { readonly folds?: Folds | undefined };

const FOLDS_MAX = 6;
/**
 * The time left uncompressed between two steps is at least this long, and at least `KEPT_GAPS` times the median gap
 * between steps.
 */
const KEPT_US_MIN = 2_000;
const KEPT_GAPS = 4;
/** Maximum drawn length of a fold (a compressed idle period), as a share of the total uncompressed time in the view. */
const FOLD_SHARE = 0.07;

/** Returns a view that contains all these times, with a margin, and with the long gaps between them compressed. */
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

/**
 * Returns the position of a time on the axis, in microseconds, after the view's folds (idle periods) are compressed.
 */
export function placeOf({ folds }: View, timeUs: number): number {
  let place = timeUs;
  if (folds !== undefined)
    for (const { fromUs, toUs } of folds.spans)
      if (timeUs > fromUs) place -= (Math.min(timeUs, toUs) - fromUs) * (1 - folds.lengthUs / (toUs - fromUs));
  return place;
}

/** Returns the time at a position on the axis. This is the inverse of `placeOf`. */
export function timeOf({ folds }: View, place: number): number {
  let timeUs = place;
  if (folds !== undefined)
    for (const { fromUs, toUs } of folds.spans)
      if (timeUs > fromUs) timeUs += Math.min(timeUs - fromUs, folds.lengthUs) * ((toUs - fromUs) / folds.lengthUs - 1);
  return timeUs;
}

/** Returns the time at a fraction of the view's width: 0 is its left edge, and 1 its right edge. */
export function timeIn(view: View, share: number): number {
  const from = placeOf(view, view.fromUs);
  return timeOf(view, from + share * (placeOf(view, view.toUs) - from));
}

/**
 * Returns a view of the range between the fractions `from` and `to` of this view's width. This implements panning and
 * zooming.
 */
export function reframed(view: View, from: number, to: number): View {
  return { ...view, fromUs: timeIn(view, from), toUs: timeIn(view, to) };
}
