/**
 * The interactive space-time diagram, with zooming, panning and selection. The canvas has a maximum height; further
 * host lanes are reached by scrolling.
 */
import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { PageFault } from "../page-data.ts";
import { colorsNow, useDark, useWidth, useWindowHeight } from "./canvas.ts";
import { draw } from "./diagram.ts";
import { nearestRecord } from "./draw-records.ts";
import { reframed } from "./folds.ts";
import type { RunModel } from "./model.ts";
import { AXIS, BAR, CURVE, FAULT_ROW, faultsTop, GUTTER, headOf, LANE, shareAt, timeAt, type View } from "./picture.ts";
import { recordOf } from "./selection.ts";
import { wordsOf } from "./words.ts";

/** The diagram takes at most this share of the window's height, but always has room for `LANES_MIN` lanes. */
const HEIGHT_SHARE = 0.4;
/** The share for a recorded history, which needs no room for states. */
const HISTORY_HEIGHT_SHARE = 0.58;
const LANES_MIN = 3;
const BORDERS = 2;
/** A pointer that moves at most this many pixels while pressed makes a click, not a drag. */
const DRAG_PIXELS = 4;
const REACH_PIXELS = 12;
/** A wheel step of this many pixels or more zooms by the maximum factor, the square root of two. */
const ZOOM_PIXELS = 100;

export function DiagramView(props: {
  readonly model: RunModel;
  readonly view: View;
  readonly selected: number | null;
  readonly isShown: readonly boolean[];
  readonly matches: Int32Array | null;
  readonly onView: (view: View) => void;
  readonly onSelect: (i: number | null) => void;
}): JSX.Element {
  const { model, view, selected, isShown, matches, onView, onSelect } = props;
  const canvas = useRef<HTMLCanvasElement>(null);
  const [scrollTop, setScrollTop] = useState(0);
  const [hovered, setHovered] = useState<string | null>(null);
  const width = useWidth(canvas);
  const isDark = useDark();
  const whole = headOf(model) + model.page.hosts.length * LANE;
  const height = Math.min(
    whole,
    Math.max(
      headOf(model) + LANES_MIN * LANE,
      Math.round(useWindowHeight() * (model.page.history ? HISTORY_HEIGHT_SHARE : HEIGHT_SHARE)),
    ),
  );
  const chain = useMemo(
    () => (selected === null ? [] : model.chainOf(selected)).filter((i) => model.page.service === null || isShown[i]!),
    [model, selected, isShown],
  );
  const colors = useMemo(colorsNow, [isDark]);
  useEffect(() => {
    if (width === 0) return;
    const element = canvas.current!;
    const ratio = devicePixelRatio;
    // Set the size only if it has changed, because setting it clears the canvas and its font state.
    if (element.width !== width * ratio) element.width = width * ratio;
    if (element.height !== height * ratio) element.height = height * ratio;
    const context = element.getContext("2d", { alpha: false })!;
    context.setTransform(ratio, 0, 0, ratio, 0, 0);
    draw(context, model, { view, width, height, scrollTop, selected, chain, isShown, matches, colors });
  }, [model, view, width, height, scrollTop, selected, isShown, matches, colors]);
  // The scrolling container. The effect below scrolls the selected record's host into view.
  const room = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const host = selected === null ? -1 : model.host[selected]!;
    const top = headOf(model) + host * LANE - scrollTop;
    if (host >= 0 && (top < headOf(model) || top + LANE > height))
      room.current!.scrollTop = Math.max(0, host * LANE - (height - headOf(model)) / 2);
  }, [selected]);

  const onWheel = (event: WheelEvent): void => {
    // Without Ctrl or Shift, let the wheel scroll the page.
    if (!event.ctrlKey && !event.shiftKey) return;
    event.preventDefault();
    const at = shareAt(width, event.offsetX);
    // With Shift, some browsers report the wheel as horizontal. The step is clamped, because a touchpad sends many
    // small steps and a wheel a few large ones.
    const turned = event.deltaY === 0 ? event.deltaX : event.deltaY;
    const factor = 2 ** (Math.min(Math.max(turned, -ZOOM_PIXELS), ZOOM_PIXELS) / ZOOM_PIXELS / 2);
    onView(reframed(view, at - at * factor, at + (1 - at) * factor));
  };
  const recordAt = (x: number, y: number): number | null =>
    recordAtPoint(model, { view, width, scrollTop, isShown }, { x, y });
  const onPointerDown = (event: PointerEvent): void => {
    if (event.button !== 0) return;
    const startX = event.offsetX;
    let isDrag = false;
    const move = (next: PointerEvent): void => {
      const by = next.offsetX - startX;
      isDrag ||= Math.abs(by) > DRAG_PIXELS;
      if (isDrag) onView(reframed(view, shareAt(width, GUTTER - by), shareAt(width, width - by)));
    };
    const up = (last: PointerEvent): void => {
      const element = canvas.current!;
      element.removeEventListener("pointermove", move);
      element.removeEventListener("pointerup", up);
      element.removeEventListener("pointercancel", up);
      // Select nothing on "pointercancel", which means that a touch has started to scroll the page.
      if (!isDrag && last.type === "pointerup") onSelect(recordAt(event.offsetX, event.offsetY));
    };
    canvas.current!.addEventListener("pointermove", move);
    canvas.current!.addEventListener("pointerup", up);
    canvas.current!.addEventListener("pointercancel", up);
    canvas.current!.setPointerCapture(event.pointerId);
  };
  const onPointerMove = (event: PointerEvent): void => {
    if (event.buttons !== 0 || event.offsetX < GUTTER) {
      setHovered(null);
      return;
    }
    const i = recordAt(event.offsetX, event.offsetY);
    const at = model.timeText(
      Math.max(0, Math.round(i === null ? timeAt({ view, width }, event.offsetX) : model.timeUs[i]!)),
    );
    setHovered(i === null ? at : `${at}  ${model.hostOf(i)}  ${wordsOf(model, i)}`);
  };
  const range = `${model.timeText(view.fromUs)} to ${model.timeText(view.toUs)}`;
  const label = `Space-time diagram of ${model.page.hosts.length} ${model.page.history ? "lanes" : "hosts"}, ${range}. The same records can be read below, with j and k.`;
  return (
    <>
      <div
        class="diagram"
        ref={room}
        style={{ height: `${height + BORDERS}px` }}
        onScroll={(event) => setScrollTop(event.currentTarget.scrollTop)}
      >
        <div style={{ height: `${whole}px` }}>
          <canvas
            ref={canvas}
            role="img"
            aria-label={label}
            style={{ width: `${width}px`, height: `${height}px` }}
            onWheel={onWheel}
            onPointerDown={onPointerDown}
            onPointerMove={onPointerMove}
            onPointerLeave={() => setHovered(null)}
          />
        </div>
      </div>
      <p class="pointed" aria-hidden="true">
        {hovered ?? "Drag to pan, Shift+wheel to zoom, click a record, an operation or a fault to select it."}
      </p>
    </>
  );
}

type Place = {
  readonly view: View;
  readonly width: number;
  readonly scrollTop: number;
  readonly isShown: readonly boolean[];
};

/**
 * Returns the record that a point in the diagram selects: an operation's end, the nearest record in that lane, the start
 * of a fault, or an event on the failure rate curve. Null if there is none.
 */
function recordAtPoint(
  model: RunModel,
  place: Place,
  { x, y }: { readonly x: number; readonly y: number },
): number | null {
  const timeUs = timeAt(place, x);
  const reachUs = timeAt(place, x + REACH_PIXELS) - timeUs;
  if (y >= headOf(model)) {
    const depth = y - headOf(model) + place.scrollTop;
    const lane = Math.floor(depth / LANE);
    const isOnBars = depth % LANE <= LANE / 2 + BAR.top + BAR.height;
    const operation = isOnBars
      ? model.page.operations.findLastIndex(
          ({ host, callUs, untilUs }) => host === lane && callUs <= timeUs && timeUs <= untilUs,
        )
      : -1;
    return operation < 0 ? nearestRecord(model, lane, place.isShown, { timeUs, reachUs }) : recordOf(model, operation);
  }
  if (y >= faultsTop(model)) {
    const row = Math.floor((y - faultsTop(model)) / FAULT_ROW);
    const distanceUs = ({ startUs, endUs }: PageFault): number =>
      Math.max(startUs - timeUs, timeUs - (endUs ?? model.endUs), 0);
    const near = model.page.faults.filter((fault, i) => model.faultRows[i] === row && distanceUs(fault) <= reachUs / 2);
    // Pick the nearest fault bar. If bars overlap, as they can in the last row, prefer the later one, which is drawn on
    // top.
    return near.reverse().sort((x, y) => distanceUs(x) - distanceUs(y))[0]?.record ?? null;
  }
  const { curve = [] } = model.page.explanation ?? {};
  const near = curve.find((point) => Math.abs(point.timeUs - timeUs) < reachUs);
  return y > AXIS && y < AXIS + CURVE && near !== undefined ? model.firstOf(near.event) : null;
}
