/** Proposes a task, at random, with a probability proportional to its priority. */
import type { NoteId } from "../change.ts";
import type { Outline } from "../outline.ts";
import { numberOf } from "./tags.ts";

type Candidate = { readonly id: NoteId; weight: number };

/**
 * Picks a task below `top`, or returns null if there is no candidate. Candidates are the open tasks with no open
 * descendant and no completed ancestor. A task without a `#prio` tag inherits its nearest ancestor's priority, or else
 * has 1. `draw` is a random number in [0, 1).
 */
export function nextTask(outline: Outline, top: NoteId, draw: number): NoteId | null {
  const above = outline.lineageOf(top).map((id) => numberOf(outline.get(id)!, "prio"));
  const priorities = [above.find((priority) => priority !== null) ?? 1];
  /** For each depth of the walk, the nearest ancestor that is an open task, or null. */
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
