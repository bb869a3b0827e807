/** The layout, colours and coordinate conversions that the parts of the diagram share. */
import { placeOf, timeIn, type View } from "./folds.ts";
import type { RunModel, Span } from "./model.ts";

export type { View };

export type Picture = {
  readonly view: View;
  readonly width: number;
  readonly height: number;
  /** The number of pixels by which the lanes are scrolled vertically. */
  readonly scrollTop: number;
  readonly selected: number | null;
  /** The causal chain of records that led to the selected record, including that record. */
  readonly chain: readonly number[];
  /** For each record, whether its category is currently shown. */
  readonly isShown: readonly boolean[];
  readonly matches: Int32Array | null;
  readonly colors: Colors;
};

export type Colors = { readonly [name in (typeof COLOR_NAMES)[number]]: string };

export const COLOR_NAMES = [
  "text",
  "faint",
  "line",
  "background",
  "panel",
  "accent",
  "fault",
  "down",
  "client",
  "net",
  "lost",
  "disk",
  "host",
  "observe",
  "ok",
  "fail",
  "info",
  "leader",
  "candidate",
] as const;

export const LANE = 36;
/** The bar of an operation. `top` is relative to the middle of its lane. */
export const BAR = { top: -15, height: 13 } as const;
export const GUTTER = 72;
export const AXIS = 22;
export const CURVE = 44;
export const FAULT_ROW = 16;

export type Painter = {
  readonly context: CanvasRenderingContext2D;
  readonly model: RunModel;
  readonly picture: Picture;
  readonly x: (timeUs: number) => number;
  /** Returns the y coordinate of the middle of a host's lane. */
  readonly y: (host: number) => number;
  readonly head: number;
  /** The index of the first host whose lane is visible. `lastHost` is the exclusive end of that range. */
  readonly firstHost: number;
  readonly lastHost: number;
};

export function painterOf(context: CanvasRenderingContext2D, model: RunModel, picture: Picture): Painter {
  const { view, width, height, scrollTop } = picture;
  const head = headOf(model);
  return {
    context,
    model,
    picture,
    head,
    x: axisOf(view, width),
    y: (host) => head + (host + 0.5) * LANE - scrollTop,
    firstHost: Math.max(0, Math.floor(scrollTop / LANE)),
    lastHost: Math.min(model.page.hosts.length, Math.ceil((scrollTop + height - head) / LANE)),
  };
}

/** Returns the y coordinate at which the rows of faults begin. */
export function faultsTop({ page }: RunModel): number {
  return AXIS + ((page.explanation?.curve.length ?? 0) === 0 ? 0 : CURVE);
}

/** Returns the height in pixels of the area above the lanes: the time axis, the failure rate curve, and the faults. */
export function headOf(model: RunModel): number {
  return faultsTop(model) + FAULT_ROW * (Math.max(-1, ...model.faultRows) + 1) + 4;
}

export function timeAt(picture: Pick<Picture, "view" | "width">, x: number): number {
  return timeIn(picture.view, shareAt(picture.width, x));
}

/** Converts an x coordinate to a fraction of the lanes' width: 0 at their left edge, and 1 at their right edge. */
export function shareAt(width: number, x: number): number {
  return (x - GUTTER) / (width - GUTTER);
}

/** Returns the function that converts a time to an x coordinate. It is the inverse of `timeAt`. */
export function axisOf(view: View, width: number): (timeUs: number) => number {
  const from = placeOf(view, view.fromUs);
  const scale = (width - GUTTER) / (placeOf(view, view.toUs) - from);
  return (timeUs) => GUTTER + (placeOf(view, timeUs) - from) * scale;
}

/** Fills a rectangle over a time span, clipped to the lanes and at least one pixel wide. */
export function band({ x, picture, context }: Painter, { fromUs, toUs }: Span, top: number, height: number): void {
  const left = Math.max(x(fromUs), GUTTER - 1);
  const right = Math.min(x(toUs), picture.width);
  if (right >= GUTTER - 1 && left <= right) context.fillRect(left, top, Math.max(right - left, 1), height);
}

/**
 * Approximate width in pixels of a character in the diagram's font. Measuring each text would take most of a frame's
 * time.
 */
const CHARACTER = 6.2;

export function cutTo(text: string, room: number): string {
  const most = Math.floor(room / CHARACTER);
  if (text.length <= most) return text;
  return most < 3 ? "" : `${text.slice(0, most - 1)}…`;
}
