/**
 * Draws the hosts' trace records and the messages between them. Where there are too many records for dots, a bar shows
 * their density. Message arrows are drawn only while there are few enough to distinguish. The causes of the selected
 * record are always drawn, and the rest is then dimmed.
 */
import { lowerBound, type RunModel } from "./model.ts";
import { type Colors, GUTTER, type Painter } from "./picture.ts";

const ARROWS_MAX = 2_000;
const DOTS_MAX = 20_000;
/** Width in pixels of one bar of the density view, which replaces the dots when there are too many records. */
const COLUMN = 2;
const DENSITY_HEIGHT_MAX = 14;
const DIMMED = 0.45;
/** Up to this many lost messages in view are drawn in full colour, with a margin that clears the lines beneath them. */
const CLEAR_LOSSES_MAX = 10;

export function drawArrows(painter: Painter): void {
  const { context, model, picture, firstHost, lastHost } = painter;
  const { view, isShown, colors, selected } = picture;
  const { arrows } = model;
  const isInView = (host: number): boolean => host >= firstHost && host < lastHost;
  const drawn: number[] = [];
  const last = model.firstAt(view.toUs, arrows);
  for (let place = model.firstAt(view.fromUs, arrows); place < last && drawn.length <= ARROWS_MAX; place++) {
    const i = arrows[place]!;
    if (isShown[i]! && (isInView(model.host[i]!) || isInView(model.host[model.cause[i]!]!))) drawn.push(i);
  }
  if (drawn.length > ARROWS_MAX) return;
  context.strokeStyle = colors.net;
  context.globalAlpha = opacityOf(drawn.length) * (selected === null ? 1 : DIMMED);
  context.beginPath();
  for (const i of drawn) arrow(painter, model.cause[i]!, i);
  context.stroke();
  context.globalAlpha = 1;
}

/**
 * Returns the opacity for drawing this many lines. More lines are paler, so that they do not merge into a solid area.
 */
function opacityOf(lines: number): number {
  return Math.min(0.6, Math.max(0.16, 6 / Math.sqrt(lines + 1)));
}

/** Draws each lost message as a short line towards its destination, ending in a cross. */
export function drawLosses({ context, model, picture, x, y, firstHost, lastHost }: Painter): void {
  const { view, isShown, colors, selected } = picture;
  const { lost, lostTo } = model;
  const from = model.firstAt(view.fromUs, lost);
  const to = model.firstAt(view.toUs, lost);
  if (to - from > ARROWS_MAX || !isShown[lost[from]!]) return;
  const isClear = to - from <= CLEAR_LOSSES_MAX;
  context.strokeStyle = colors.lost;
  context.fillStyle = colors.background;
  context.globalAlpha = isClear ? 1 : opacityOf(to - from) * (selected === null ? 1 : DIMMED);
  context.beginPath();
  for (let place = from; place < to; place++) {
    const sender = model.host[lost[place]!]!;
    if (lostTo[place]! < 0 || sender < firstHost || sender >= lastHost) continue;
    const left = x(model.timeUs[lost[place]!]!);
    const top = y(sender);
    const end = top + Math.sign(lostTo[place]! - sender) * 13;
    if (isClear) context.fillRect(left - 3, end - 5, 10, 10);
    context.moveTo(left, top);
    context.lineTo(left + 2, end);
    context.moveTo(left - 1, end - 3);
    context.lineTo(left + 5, end + 3);
    context.moveTo(left + 5, end - 3);
    context.lineTo(left - 1, end + 3);
  }
  context.stroke();
  context.globalAlpha = 1;
}

/** Adds a line from one record to another to the current path, with an arrowhead if it is long enough. */
export function arrow({ context, model, x, y }: Painter, from: number, to: number): void {
  const x1 = x(model.timeUs[from]!);
  const y1 = y(model.host[from]!);
  const x2 = x(model.timeUs[to]!);
  const y2 = y(model.host[to]!);
  context.moveTo(x1, y1);
  context.lineTo(x2, y2);
  const length = Math.hypot(x2 - x1, y2 - y1);
  if (length < 14) return;
  const dx = ((x2 - x1) / length) * 6;
  const dy = ((y2 - y1) / length) * 6;
  context.moveTo(x2 - dx - dy / 2, y2 - dy + dx / 2);
  context.lineTo(x2, y2);
  context.lineTo(x2 - dx + dy / 2, y2 - dy - dx / 2);
}

export function drawRecords(painter: Painter): void {
  const { model, picture } = painter;
  const first = model.firstAt(picture.view.fromUs);
  const last = model.firstAt(picture.view.toUs + 1);
  if (last - first > DOTS_MAX) drawDensity(painter);
  else drawDots(painter);
  drawMatches(painter, first, last);
}

/** Draws each visible record as a dot. Records of the same colour at the same pixel are drawn only once. */
function drawDots(painter: Painter): void {
  const { context, model, picture, x, y, firstHost, lastHost } = painter;
  const { isShown, colors, selected } = picture;
  const names = model.page.actions.map((action) => recordColor(action, colors));
  const palette = [...new Set(names)];
  const colorOf = names.map((color) => palette.indexOf(color));
  const dots: number[][] = palette.map(() => []);
  for (let host = firstHost; host < lastHost; host++) {
    const drawnAt = new Int32Array(palette.length).fill(-1);
    const [records, first, last] = inView(painter, host);
    for (let place = first; place < last; place++) {
      const i = records[place]!;
      const color = colorOf[model.action[i]!]!;
      const at = Math.round(x(model.timeUs[i]!));
      if (!isShown[i]! || drawnAt[color] === at) continue;
      drawnAt[color] = at;
      dots[color]!.push(at, host);
    }
  }
  context.globalAlpha = selected === null ? 1 : 0.7;
  for (const [color, places] of dots.entries()) {
    context.fillStyle = palette[color]!;
    for (let i = 0; i < places.length; i += 2) context.fillRect(places[i]! - 1, y(places[i + 1]!) - 2, 3, 5);
  }
  context.globalAlpha = 1;
}

/** Returns a host's records, with the start and end indexes of those in the visible time range. */
function inView({ model, picture }: Painter, host: number): readonly [Int32Array, number, number] {
  const records = model.ofHost[host]!;
  return [records, model.firstAt(picture.view.fromUs, records), model.firstAt(picture.view.toUs + 1, records)];
}

/**
 * Draws the density of records as bars, whose height is logarithmic in the number of records. Adjacent bars of equal
 * height are drawn as one rectangle.
 */
function drawDensity(painter: Painter): void {
  const { context, model, picture, x, y, firstHost, lastHost } = painter;
  // Allocate one extra column, because the last record can lie exactly on the right edge.
  const counts = new Uint32Array(Math.ceil(picture.width / COLUMN) + 1);
  // A client's bars are drawn below its lane's line, because its operations are drawn above it.
  const isClient = model.page.hosts.map(() => false);
  for (const { host } of model.page.operations) isClient[host] = true;
  context.fillStyle = picture.colors.net;
  context.globalAlpha = 0.7;
  for (let host = firstHost; host < lastHost; host++) {
    counts.fill(0);
    const [records, first, last] = inView(painter, host);
    for (let place = first; place < last; place++) {
      const i = records[place]!;
      if (picture.isShown[i]!) counts[Math.floor(x(model.timeUs[i]!) / COLUMN)]!++;
    }
    for (let from = 0, to = 0; from < counts.length; from = to) {
      const height = heightOf(counts[from]!);
      while (to < counts.length && heightOf(counts[to]!) === height) to++;
      const top = y(host) + (isClient[host]! ? 1 : -height / 2);
      if (height > 0) context.fillRect(from * COLUMN, top, (to - from) * COLUMN, height);
    }
  }
  context.globalAlpha = 1;
}

function heightOf(count: number): number {
  return count === 0 ? 0 : Math.min(DENSITY_HEIGHT_MAX, 2 + 2 * Math.round(Math.log2(count)));
}

function drawMatches({ context, model, picture, x, y }: Painter, first: number, last: number): void {
  const { matches, colors } = picture;
  if (matches === null) return;
  context.fillStyle = colors.accent;
  let drawnAt = "";
  for (let place = lowerBound(matches, first); place < matches.length && matches[place]! < last; place++) {
    const i = matches[place]!;
    const at = `${Math.round(x(model.timeUs[i]!))}/${model.host[i]}`;
    if (at === drawnAt || model.host[i]! < 0) continue;
    drawnAt = at;
    context.fillRect(x(model.timeUs[i]!) - 2, y(model.host[i]!) + 6, 4, 4);
  }
}

export function recordColor(action: string, colors: Colors): string {
  if (action === "net.drop" || action === "net.refused") return colors.lost;
  if (action === "host.observe") return colors.observe;
  const component = action.slice(0, action.indexOf("."));
  if (component === "client" || component === "net" || component === "disk") return colors[component];
  return component === "nemesis" ? colors.fault : colors.host;
}

export function drawSelection(painter: Painter): void {
  const { context, model, picture, x, y, head } = painter;
  const { selected, chain, colors } = picture;
  if (selected === null) return;
  const isOnHost = (i: number): boolean => i >= 0 && model.host[i]! >= 0;
  context.strokeStyle = colors.accent;
  context.fillStyle = colors.accent;
  context.lineWidth = 2;
  context.beginPath();
  for (const i of chain) if (isOnHost(i) && isOnHost(model.cause[i]!)) arrow(painter, model.cause[i]!, i);
  context.stroke();
  for (const i of chain) if (isOnHost(i)) context.fillRect(x(model.timeUs[i]!) - 2, y(model.host[i]!) - 3, 4, 7);
  context.lineWidth = 1;
  const left = x(model.timeUs[selected]!);
  if (left < GUTTER) return;
  context.globalAlpha = 0.5;
  context.fillRect(left, head, 1, picture.height);
  context.globalAlpha = 1;
  if (!isOnHost(selected)) return;
  context.beginPath();
  context.arc(left, y(model.host[selected]!), 7, 0, 2 * Math.PI);
  context.stroke();
}

/** Returns the visible record of `host` that is nearest to `timeUs`, or null if none is within `reachUs`. */
export function nearestRecord(
  model: RunModel,
  host: number,
  isShown: readonly boolean[],
  { timeUs, reachUs }: { readonly timeUs: number; readonly reachUs: number },
): number | null {
  const records = model.ofHost[host];
  if (records === undefined) return null;
  let best: number | null = null;
  for (let place = model.firstAt(timeUs - reachUs, records); place < records.length; place++) {
    const i = records[place]!;
    const away = Math.abs(model.timeUs[i]! - timeUs);
    if (model.timeUs[i]! > timeUs + reachUs) break;
    if (isShown[i]! && (best === null || away < Math.abs(model.timeUs[best]! - timeUs))) best = i;
  }
  return best;
}
