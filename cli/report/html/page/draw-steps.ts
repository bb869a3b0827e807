/** Draws the numbers of the explanation's steps at their positions in the diagram. */
import { GUTTER, type Painter } from "./picture.ts";
import { stepsIn } from "./selection.ts";

const RADIUS = 7;

export function drawSteps({ context, model, picture, x, y }: Painter): void {
  const { colors } = picture;
  // The x position of the last step number drawn for each host. The next number is moved right to avoid an overlap.
  const taken = new Map<number, number>();
  const clients = new Set(model.page.operations.map(({ host }) => host));
  context.textAlign = "center";
  for (const [i, { record, timeUs, mark }] of stepsIn(model).entries()) {
    const host = record === null ? -1 : model.host[record]!;
    if (host < 0 || timeUs < picture.view.fromUs) continue;
    const left = Math.max(x(timeUs), GUTTER + RADIUS, (taken.get(host) ?? Number.NEGATIVE_INFINITY) + 2 * RADIUS + 1);
    // Draw the number below a client's line, because the client's operations are drawn above it.
    const top = y(host) + (clients.has(host) ? 1 : -1) * (RADIUS + 3);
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
