/** Proposes a task, at random, with a probability proportional to its priority. */
import type { NoteId } from "../change.ts";
import type { Outline } from "../outline.ts";
import { numberOf } from "./tags.ts";

/**
 * The candidates are the open tasks below `top` that have no open task below them and no completed one above. A task
 * without `#prio` has that of its nearest ancestor, or else 1. `draw` is from 0 up to 1. Null if there is no candidate.
 */
export function nextTask(outline: Outline, top: NoteId, draw: number): NoteId | null {
  const above = outline.lineageOf(top).map((id) => numberOf(outline.get(id)!, "prio"));
  const priorities = [above.find((priority) => priority !== null) ?? 1];
  /** For each depth, the nearest open task above it. */
  const blocked: (NoteId | null)[] = [null];
  const weights = new Map<NoteId | null, number>();
  for (const { note, depth } of outline.walk(top, ({ status }) => typeof status !== "number")) {
    const priority = (priorities[depth + 1] = numberOf(note, "prio") ?? priorities[depth]!);
    blocked[depth + 1] = note.status === "open" ? note.id : blocked[depth]!;
    if (note.status !== "open") continue;
    weights.delete(blocked[depth]!);
    if (priority > 0) weights.set(note.id, priority);
  }
  let rest = draw * [...weights.values()].reduce((sum, weight) => sum + weight, 0);
  for (const [id, weight] of weights) if ((rest -= weight) < 0) return id;
  return [...weights.keys()].at(-1) ?? null;
}
