/** What the parts of the diagram share: where things stand on the canvas, and in which colours. */
import { placeOf, timeIn, type View } from "./folds.ts";
import type { RunModel, Span } from "./model.ts";

export type { View };

export type Picture = {
  readonly view: View;
  readonly width: number;
  readonly height: number;
  /** Pixels above the first lane that are scrolled away. */
  readonly scrollTop: number;
  readonly selected: number | null;
  /** What led to the selected record, itself included. */
  readonly chain: readonly number[];
  /** By record. */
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
export const GUTTER = 72;
export const AXIS = 22;
export const CURVE = 44;
export const FAULT_ROW = 16;

export type Painter = {
  readonly context: CanvasRenderingContext2D;
  readonly model: RunModel;
  readonly picture: Picture;
  readonly x: (timeUs: number) => number;
  /** The middle of a host's lane. */
  readonly y: (host: number) => number;
  readonly head: number;
  /** The lanes in view: from the first to before the last. */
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

/** Where the rows of faults begin. */
export function faultsTop({ page }: RunModel): number {
  return AXIS + ((page.explanation?.curve.length ?? 0) === 0 ? 0 : CURVE);
}

/** Pixels above the lanes: the axis of time, the curve, and the faults. */
export function headOf(model: RunModel): number {
  return faultsTop(model) + FAULT_ROW * (Math.max(-1, ...model.faultRows) + 1) + 4;
}

export function timeAt(picture: Pick<Picture, "view" | "width">, x: number): number {
  return timeIn(picture.view, shareAt(picture.width, x));
}

/** 0 at the left edge of the lanes, and 1 at their right. */
export function shareAt(width: number, x: number): number {
  return (x - GUTTER) / (width - GUTTER);
}

/** The inverse of `timeAt`. */
export function axisOf(view: View, width: number): (timeUs: number) => number {
  const from = placeOf(view, view.fromUs);
  const scale = (width - GUTTER) / (placeOf(view, view.toUs) - from);
  return (timeUs) => GUTTER + (placeOf(view, timeUs) - from) * scale;
}

/** A band over a time, at least a pixel wide. */
export function band({ x, picture, context }: Painter, { fromUs, toUs }: Span, top: number, height: number): void {
  const left = Math.max(x(fromUs), GUTTER - 1);
  const right = Math.min(x(toUs), picture.width);
  if (right >= GUTTER - 1 && left <= right) context.fillRect(left, top, Math.max(right - left, 1), height);
}

/** Of the small font; measuring each text would take most of the time of a frame. */
const CHARACTER = 6.2;

export function cutTo(text: string, room: number): string {
  const most = Math.floor(room / CHARACTER);
  if (text.length <= most) return text;
  return most < 3 ? "" : `${text.slice(0, most - 1)}…`;
}
