/** Proposes a task, at random, with a probability proportional to its priority. */
import type { NoteId } from "../change.ts";
import type { Outline } from "../outline.ts";
import { numberOf } from "./tags.ts";

type Candidate = { readonly id: NoteId; weight: number };

/**
 * The candidates are the open tasks below `top` that have no open task below them and no completed one above. A task
 * without `#prio` has that of its nearest ancestor, or else 1. `draw` is from 0 up to 1. Null if there is no candidate.
 */
export function nextTask(outline: Outline, top: NoteId, draw: number): NoteId | null {
  const above = outline.lineageOf(top).map((id) => numberOf(outline.get(id)!, "prio"));
  const priorities = [above.find((priority) => priority !== null) ?? 1];
  /** For each depth, the nearest open task above it. */
  const blocked: (Candidate | null)[] = [null];
  const candidates: Candidate[] = [];
  for (const { note, depth } of outline.walk(top, ({ status }) => typeof status !== "number")) {
    const priority = (priorities[depth + 1] = numberOf(note, "prio") ?? priorities[depth]!);
    const task = note.status === "open" ? { id: note.id, weight: Math.max(0, priority) } : null;
    blocked[depth + 1] = task ?? blocked[depth]!;
    if (task === null) continue;
    if (blocked[depth]) blocked[depth].weight = 0;
    candidates.push(task);
  }
  let rest = draw * candidates.reduce((sum, { weight }) => sum + weight, 0);
  for (const { id, weight } of candidates) if ((rest -= weight) < 0) return id;
  return candidates.findLast(({ weight }) => weight > 0)?.id ?? null;
}
