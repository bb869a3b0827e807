/** Draws the numbers of the explanation's steps at their positions in the diagram. */
import { arrow } from "./draw-records.ts";
import { GUTTER, type Painter } from "./picture.ts";
import { stepsIn } from "./selection.ts";

const RADIUS = 7;

export function drawSteps(painter: Painter): void {
  const { context, model, picture, x, y } = painter;
  const { colors } = picture;
  if (model.page.history?.isCycle) drawCycle(painter);
  // The x position of the last step number drawn for each host. The next number is moved right to avoid an overlap.
  const taken = new Map<number, number>();
  const clients = new Set(model.page.operations.map(({ host }) => host));
  context.textAlign = "center";
  const inTime = [...stepsIn(model).entries()].sort(([, first], [, second]) => first.timeUs - second.timeUs);
  for (const [i, { record, timeUs, mark }] of inTime) {
    const host = record === null ? -1 : model.host[record]!;
    if (host < 0 || timeUs < picture.view.fromUs) continue;
    const left = Math.max(x(timeUs), GUTTER + RADIUS, (taken.get(host) ?? Number.NEGATIVE_INFINITY) + 2 * RADIUS + 1);
    // Draw the number below a client's line, because the client's operations are drawn above it. The
    // number of a lost message goes opposite its cross.
    const lostTo = model.lostTo[model.lost.indexOf(record!)];
    const top = y(host) + ((lostTo === undefined ? clients.has(host) : lostTo < host) ? 1 : -1) * (RADIUS + 3);
    taken.set(host, left);
    context.fillStyle = mark === "" ? colors.faint : mark === "fault" ? colors.fault : colors.accent;
    context.beginPath();
    context.arc(left, top, RADIUS, 0, 2 * Math.PI);
    context.fill();
    context.fillStyle = colors.background;
    context.fillText(`${i + 1}`, left, top + 1);
  }
  context.textAlign = "start";
}

/** Draws an arrow from each transaction of a cycle to the one that it must precede. */
function drawCycle(painter: Painter): void {
  const { context, model, picture } = painter;
  const records = stepsIn(model).flatMap(({ record }) => record ?? []);
  context.strokeStyle = picture.colors.accent;
  context.beginPath();
  for (const [i, record] of records.entries()) arrow(painter, record, records[(i + 1) % records.length]!);
  context.stroke();
}
