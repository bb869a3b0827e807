/**
 * Draws the space-time diagram on a canvas: a lane for each host, with time from left to right. Only the visible part
 * is drawn.
 */
import { drawFolds, drawHead } from "./draw-head.ts";
import { drawArrows, drawLosses, drawRecords, drawSelection } from "./draw-records.ts";
import { drawSteps } from "./draw-steps.ts";
import type { RunModel } from "./model.ts";
import { BAR, band, type Colors, cutTo, GUTTER, LANE, type Painter, painterOf, type Picture } from "./picture.ts";

export function draw(context: CanvasRenderingContext2D, model: RunModel, picture: Picture): void {
  const { width, height, colors } = picture;
  const painter = painterOf(context, model, picture);
  context.fillStyle = colors.background;
  context.fillRect(0, 0, width, height);
  context.font = "11px system-ui, sans-serif";
  context.textBaseline = "middle";
  context.save();
  context.beginPath();
  context.rect(GUTTER, 0, width - GUTTER, height);
  context.clip();
  drawLanes(painter);
  drawAffectedHosts(painter);
  drawOperations(painter);
  drawArrows(painter);
  drawRecords(painter);
  drawMissing(painter);
  drawFolds(painter, picture.height);
  drawDivergence(painter);
  drawSelection(painter);
  drawLosses(painter);
  drawSteps(painter);
  context.restore();
  drawNames(painter);
  drawHead(painter);
}

function drawLanes(painter: Painter): void {
  const { context, model, picture, y, firstHost, lastHost } = painter;
  const { colors, view } = picture;
  for (let host = firstHost; host < lastHost; host++) {
    const top = y(host) - LANE / 2;
    for (const span of model.roles[host]!) {
      const color = roleColor(span.role, colors);
      if (color === null || span.fromUs > view.toUs || span.toUs < view.fromUs) continue;
      context.globalAlpha = span.role === "down" ? 0.35 : 0.18;
      context.fillStyle = color;
      band(painter, span, top + 2, LANE - 4);
    }
    context.globalAlpha = 1;
    context.fillStyle = colors.line;
    context.fillRect(GUTTER, y(host), picture.width, 1);
  }
}

/** Returns the shade of a lane while its host has this role, or null for other roles, such as follower. */
export function shadeOf(role: string): "down" | "leader" | "candidate" | null {
  if (role === "down" || role === "paused") return "down";
  if (/leader|primary/.test(role)) return "leader";
  return /candidate/.test(role) ? "candidate" : null;
}

export function roleColor(role: string, colors: Colors): string | null {
  const shade = shadeOf(role);
  return shade === null ? null : colors[shade];
}

/** Draws a line under the lane of each host that a fault affects, for the fault's duration. */
function drawAffectedHosts(painter: Painter): void {
  const { context, model, picture, y, firstHost, lastHost } = painter;
  context.fillStyle = picture.colors.fault;
  for (const { startUs, endUs, hosts, effects } of model.page.faults) {
    context.globalAlpha = effects !== 0 ? 0.8 : 0.3;
    for (const host of hosts) {
      if (host >= firstHost && host < lastHost)
        band(painter, { fromUs: startUs, toUs: endUs ?? model.endUs }, y(host) + LANE / 2 - 3, 2);
    }
  }
  context.globalAlpha = 1;
}

/** Draws each operation as a bar in its client's lane, with a tick at its linearization point. The violation is red. */
function drawOperations(painter: Painter): void {
  const { context, model, picture, x, y, firstHost, lastHost } = painter;
  const { colors, view, width } = picture;
  const { operations, properties } = model.page;
  const violation = operations[properties.find(({ verdict }) => verdict === "invalid")?.violation ?? -1];
  for (const operation of operations) {
    const { host, callUs, untilUs, outcome, text, pointUs } = operation;
    if (host < firstHost || host >= lastHost || callUs > view.toUs || untilUs < view.fromUs) continue;
    const top = y(host) + BAR.top;
    context.fillStyle = operation === violation ? colors.accent : colors[outcome];
    context.globalAlpha = 0.25;
    band(painter, { fromUs: callUs, toUs: untilUs }, top, BAR.height);
    context.globalAlpha = 1;
    const left = Math.max(x(callUs), GUTTER);
    const room = Math.min(x(untilUs), width) - left - 6;
    if (room < 20) continue;
    if (pointUs !== null) context.fillRect(x(pointUs), top, 1, BAR.height);
    context.fillStyle = colors.text;
    context.fillText(cutTo(text, room), left + 4, top + 7);
  }
}

/**
 * Greys out the time ranges for which the page has no records. The page of a long run contains only part of the trace.
 */
function drawMissing(painter: Painter): void {
  const { context, model, picture, head } = painter;
  const { window } = model.page;
  if (window === null) return;
  context.fillStyle = picture.colors.panel;
  context.globalAlpha = 0.85;
  const gaps = [
    { fromUs: 0, toUs: window.fromUs },
    { fromUs: window.toUs, toUs: model.endUs },
  ];
  for (const gap of gaps) if (gap.toUs > gap.fromUs) band(painter, gap, head, picture.height);
  context.globalAlpha = 1;
}

/** Draws a dashed line at the time at which the passing run diverges from this run. */
function drawDivergence({ context, model, picture, x, head }: Painter): void {
  const { comparison } = model.page;
  if (comparison === null) return;
  const left = x(comparison.timeUs);
  if (left < GUTTER || left > picture.width) return;
  context.strokeStyle = picture.colors.ok;
  context.setLineDash([5, 4]);
  context.lineWidth = 1.5;
  context.beginPath();
  context.moveTo(left, head);
  context.lineTo(left, picture.height);
  context.stroke();
  context.setLineDash([]);
  context.lineWidth = 1;
  context.fillStyle = picture.colors.background;
  const label = "the passing run diverges here";
  const shown = cutTo(label, Math.max(picture.width - left - 12, left - GUTTER - 12));
  const isRight = picture.width - left > left - GUTTER;
  const width = context.measureText(shown).width + 8;
  const start = isRight ? left + 2 : left - width - 2;
  context.fillRect(start, picture.height - 17, width, 14);
  context.fillStyle = picture.colors.ok;
  context.fillText(shown, start + 4, picture.height - 10);
}

function drawNames({ context, model, picture, y, firstHost, lastHost }: Painter): void {
  context.fillStyle = picture.colors.background;
  context.fillRect(0, 0, GUTTER, picture.height);
  context.fillStyle = picture.colors.text;
  for (let host = firstHost; host < lastHost; host++)
    context.fillText(cutTo(model.page.hosts[host]!, GUTTER - 12), 8, y(host));
}
