/**
 * Charts of operation latency and throughput: over time, on the diagram's time axis, and as latency histograms of the
 * operations that did and did not overlap a fault.
 */
import type { JSX } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { Histogram } from "../../../../runtime/histogram/histogram.ts";
import type { PageOperation } from "../page-data.ts";
import { colorsNow, useDark, useWidth } from "./canvas.ts";
import { milliseconds, type RunModel, type Span } from "./model.ts";
import { axisOf, type Colors, GUTTER, type View } from "./picture.ts";

const LATENCY = 66;
const THROUGHPUT = 34;
const HEIGHT = LATENCY + THROUGHPUT + 4;
const DECADES = [100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000];
/** Width in pixels of one bar of the throughput chart. */
const BAR = 8;

export function ChartsView({ model, view }: { readonly model: RunModel; readonly view: View }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);
  const isDark = useDark();
  const width = useWidth(canvas);
  const colors = useMemo(colorsNow, [isDark]);
  useEffect(() => {
    if (width === 0) return;
    const element = canvas.current!;
    element.width = width * devicePixelRatio;
    element.height = HEIGHT * devicePixelRatio;
    const context = element.getContext("2d")!;
    context.scale(devicePixelRatio, devicePixelRatio);
    drawCharts(context, model, view, { width, colors });
  }, [model, view, width, colors]);
  return <canvas class="charts" ref={canvas} role="img" aria-label="Latency and throughput of operations over time" />;
}

function drawCharts(
  context: CanvasRenderingContext2D,
  model: RunModel,
  view: View,
  { width, colors }: { readonly width: number; readonly colors: Colors },
): void {
  const x = axisOf(view, width);
  const least = Math.log10(DECADES[0]!);
  const most = Math.log10(DECADES.at(-1)!);
  const y = (us: number): number =>
    LATENCY - 4 - ((Math.log10(Math.max(us, DECADES[0]!)) - least) / (most - least)) * (LATENCY - 8);
  context.font = "10px system-ui, sans-serif";
  context.textBaseline = "middle";
  context.fillStyle = colors.fault;
  context.globalAlpha = 0.1;
  for (const { fromUs, toUs } of faultTimes(model)) {
    const left = Math.max(x(fromUs), GUTTER);
    const right = Math.min(x(toUs), width);
    if (right > left) context.fillRect(left, 0, right - left, HEIGHT);
  }
  context.globalAlpha = 1;
  for (const decade of DECADES.slice(1, -1)) {
    context.fillStyle = colors.line;
    context.fillRect(GUTTER, y(decade), width, 1);
    context.fillStyle = colors.faint;
    context.fillText(decade < 1_000_000 ? `${decade / 1000} ms` : `${decade / 1e6} s`, 8, y(decade));
  }
  context.fillText("ops done", 8, HEIGHT - THROUGHPUT / 2);
  const bars = { ok: new Map<number, number>(), fail: new Map<number, number>(), info: new Map<number, number>() };
  for (const { callUs, returnUs, outcome } of model.page.operations) {
    if (returnUs === null || returnUs < view.fromUs || returnUs > view.toUs) continue;
    context.fillStyle = colors[outcome];
    context.fillRect(x(returnUs) - 1.5, y(returnUs - callUs) - 1.5, 3, 3);
    const bar = Math.floor(x(returnUs) / BAR);
    bars[outcome].set(bar, (bars[outcome].get(bar) ?? 0) + 1);
  }
  const total = (bar: number): number =>
    (bars.ok.get(bar) ?? 0) + (bars.fail.get(bar) ?? 0) + (bars.info.get(bar) ?? 0);
  const places = new Set([...bars.ok.keys(), ...bars.fail.keys(), ...bars.info.keys()]);
  const highest = Math.max(1, ...[...places].map(total));
  for (const bar of places) {
    let bottom = HEIGHT;
    for (const outcome of ["ok", "fail", "info"] as const) {
      const height = ((bars[outcome].get(bar) ?? 0) / highest) * (THROUGHPUT - 4);
      context.fillStyle = colors[outcome];
      context.fillRect(bar * BAR, bottom - height, BAR - 1, height);
      bottom -= height;
    }
  }
}

/** Returns the merged time spans during which any fault with an effect was active. */
function faultTimes({ page, endUs }: RunModel): Span[] {
  const times: Span[] = [];
  for (const { startUs, endUs: healUs, effects } of page.faults.toSorted((x, y) => x.startUs - y.startUs)) {
    if (effects === 0) continue;
    const last = times.at(-1);
    const toUs = healUs ?? endUs;
    if (last === undefined || startUs > last.toUs) times.push({ fromUs: startUs, toUs });
    else times[times.length - 1] = { fromUs: last.fromUs, toUs: Math.max(last.toUs, toUs) };
  }
  return times;
}

const COLUMNS = 48;
const BARS = { width: 4, height: 40 };

export function LatencyHistograms({ model }: { readonly model: RunModel }): JSX.Element {
  const rows = useMemo(() => {
    const times = faultTimes(model);
    const isHit = ({ callUs, untilUs }: PageOperation): boolean =>
      times.some(({ fromUs, toUs }) => callUs < toUs && untilUs > fromUs);
    const calm = new Histogram();
    const hit = new Histogram();
    for (const operation of model.page.operations) {
      if (operation.returnUs !== null && operation.outcome === "ok")
        (isHit(operation) ? hit : calm).record(operation.returnUs - operation.callUs);
    }
    return [
      { name: "without faults", color: "ok", histogram: calm },
      { name: "during faults", color: "fault", histogram: hit },
    ].filter(({ histogram }) => histogram.count > 0);
  }, [model]);
  if (rows.length === 0) return <p class="hint">No operation succeeded.</p>;
  return (
    <div class="wide">
      <table class="latencies">
        <thead>
          <tr>
            <th>latency of successful operations</th>
            {["operations", "median", "p90", "p99", "max"].map((head) => (
              <th key={head} class="number">
                {head}
              </th>
            ))}
            <th>0.1 ms to 10 s, logarithmic</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ name, color, histogram }) => (
            <tr key={name}>
              <td>{name}</td>
              <td class="number">{histogram.count}</td>
              {[0.5, 0.9, 0.99, 1].map((share) => (
                <td key={share} class="number">
                  {milliseconds(Math.round(histogram.quantile(share)!))}
                </td>
              ))}
              <td>
                <Bars histogram={histogram} color={color} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Renders a latency histogram. Its buckets, 1% wide, are finer than a pixel, so several are combined in each bar. */
function Bars({ histogram, color }: { readonly histogram: Histogram; readonly color: string }): JSX.Element {
  const counts = new Array<number>(COLUMNS).fill(0);
  const least = Math.log10(DECADES[0]!);
  const most = Math.log10(DECADES.at(-1)!);
  for (const { from, to, count } of histogram.buckets()) {
    const share = (Math.log10(Math.max((from + to) / 2, 1)) - least) / (most - least);
    counts[Math.min(Math.max(Math.floor(share * COLUMNS), 0), COLUMNS - 1)]! += count;
  }
  const highest = Math.max(...counts);
  return (
    <svg width={COLUMNS * BARS.width} height={BARS.height} aria-hidden="true">
      <title>Histogram</title>
      {counts.map((count, i) => {
        const height = count === 0 ? 0 : Math.max(1, (count / highest) * BARS.height);
        const place = { x: i * BARS.width, y: BARS.height - height, width: BARS.width - 1, height };
        return <rect key={place.x} {...place} fill={`var(--${color})`} />;
      })}
      <rect x={0} y={BARS.height - 1} width={COLUMNS * BARS.width} height={1} fill="var(--line)" />
    </svg>
  );
}
