/** Draws the area above the diagram's lanes: the time axis, the failure rate curve, and the faults. */
import { ENTRY_US } from "../page-data.ts";
import { placeOf } from "./folds.ts";
import { AXIS, band, CURVE, cutTo, FAULT_ROW, faultsTop, GUTTER, type Painter } from "./picture.ts";
import { faultLabel } from "./words.ts";

export function drawHead(painter: Painter): void {
  const { context, model, picture, head } = painter;
  context.fillStyle = picture.colors.background;
  context.fillRect(0, 0, picture.width, head);
  drawFolds(painter, head);
  drawFaults(painter);
  if ((model.page.explanation?.curve.length ?? 0) > 0) drawCurve(painter);
  drawAxis(painter);
}

/** Draws each fault as a band labelled with its kind and hosts. A fault without an effect is paler. */
function drawFaults(painter: Painter): void {
  const { context, model, picture, x } = painter;
  const { colors, width, view } = picture;
  const top = faultsTop(model);
  context.fillStyle = colors.faint;
  if (model.page.faults.length > 0) context.fillText("faults", 8, top + FAULT_ROW / 2);
  model.page.faults.forEach((fault, i) => {
    const { startUs, endUs, effects } = fault;
    const toUs = endUs ?? model.endUs;
    if (startUs > view.toUs || toUs < view.fromUs) return;
    const y = top + model.faultRows[i]! * FAULT_ROW;
    context.globalAlpha = effects !== 0 ? 0.32 : 0.12;
    context.fillStyle = colors.fault;
    if (fault.record !== null && fault.record === picture.selected) {
      context.globalAlpha = 0.5;
      context.fillStyle = colors.accent;
    }
    band(painter, { fromUs: startUs, toUs }, y, FAULT_ROW - 2);
    context.globalAlpha = 1;
    context.fillStyle = effects !== 0 ? colors.text : colors.faint;
    const left = Math.max(x(startUs), GUTTER);
    const room = Math.min(x(toUs), width) - left - 6;
    if (room < 20) return;
    context.fillText(cutTo(faultLabel(model, fault), room), left + 4, y + FAULT_ROW / 2 - 1);
  });
  context.globalAlpha = 1;
}

/**
 * Draws the failure-rate curve: for each moment, the share of reruns that fail if they match the failed run until then.
 */
function drawCurve({ context, model, picture, x }: Painter): void {
  const { curve } = model.page.explanation!;
  const { colors, width } = picture;
  const top = AXIS + 5;
  const bottom = AXIS + CURVE - 6;
  const y = (share: number): number => bottom - share * (bottom - top);
  context.fillStyle = colors.faint;
  context.fillText("failure", 8, AXIS + CURVE / 2 - 6);
  context.fillText("rate", 8, AXIS + CURVE / 2 + 6);
  context.fillStyle = colors.line;
  for (const share of [0, 1]) context.fillRect(GUTTER, y(share), width - GUTTER, 1);
  context.save();
  context.beginPath();
  context.rect(GUTTER, AXIS, width - GUTTER, CURVE);
  context.clip();
  context.beginPath();
  curve.forEach(({ timeUs, share }, i) => {
    if (i === 0) context.moveTo(x(timeUs), y(share));
    else {
      context.lineTo(x(timeUs), y(curve[i - 1]!.share));
      context.lineTo(x(timeUs), y(share));
    }
  });
  context.strokeStyle = colors.accent;
  context.lineWidth = 1.5;
  context.stroke();
  context.lineTo(x(model.endUs), bottom);
  context.lineTo(x(0), bottom);
  context.globalAlpha = 0.1;
  context.fillStyle = colors.accent;
  context.fill();
  context.globalAlpha = 1;
  context.lineWidth = 1;
  context.restore();
}

function drawAxis({ context, model, picture, x }: Painter): void {
  const { view, width, colors } = picture;
  const folded = view.folds?.spans ?? [];
  const least =
    (placeOf(view, view.toUs) - placeOf(view, view.fromUs)) / Math.max(2, Math.floor((width - GUTTER) / 110));
  const step = stepFor(model.hasTimes ? least : Math.max(least, ENTRY_US));
  // Draw ticks separately for each part of the axis between folds (compressed idle periods).
  for (let i = 0; i <= folded.length; i++) {
    const fromUs = Math.max(view.fromUs, folded[i - 1]?.toUs ?? view.fromUs);
    const toUs = Math.min(view.toUs, folded[i]?.fromUs ?? view.toUs);
    for (let at = Math.ceil(fromUs / step) * step; at <= toUs; at += step) {
      context.fillStyle = colors.line;
      context.fillRect(x(at), AXIS - 5, 1, 5);
      context.fillStyle = colors.faint;
      const label = model.hasTimes ? `${(at / 1000).toFixed(step < 1000 ? 2 : 0)} ms` : model.timeText(at);
      // Omit a tick's label right after a fold (a compressed idle period), because the fold's own label may overlap it.
      const isClear = i === 0 || x(at) > x(fromUs) + 10;
      if (isClear && x(at) + 56 < x(toUs)) context.fillText(label, x(at) + 4, AXIS / 2);
    }
  }
}

/** Draws a translucent band over each fold (a compressed idle period), labelled with its duration. */
export function drawFolds(painter: Painter, height: number): void {
  const { context, picture, x } = painter;
  context.textAlign = "center";
  for (const span of picture.view.folds?.spans ?? []) {
    context.globalAlpha = 0.7;
    context.fillStyle = picture.colors.line;
    band(painter, span, 0, height);
    context.globalAlpha = 1;
    context.fillStyle = picture.colors.text;
    const middle = (x(span.fromUs) + x(span.toUs)) / 2;
    const lengthMs = (span.toUs - span.fromUs) / 1000;
    const label = lengthMs < 10_000 ? `${Math.round(lengthMs)} ms` : `${Math.round(lengthMs / 1000)} s`;
    const entries = Math.round((span.toUs - span.fromUs) / ENTRY_US);
    if (middle > GUTTER) context.fillText(`+${painter.model.hasTimes ? label : entries}`, middle, AXIS / 2);
  }
  context.textAlign = "start";
}

/** Returns the smallest tick interval of 1, 2 or 5 times a power of ten that is at least `least`. */
function stepFor(least: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(least, 1)));
  return [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= least) ?? 10 * power;
}
