/** The rows of a view: notes, the results of queries, and lines of plots. */
import type { NoteId } from "../../change.ts";
import { NotebookError } from "../../notebook.ts";
import { type Note, type Outline, TRASH } from "../../outline.ts";
import { plotLines, seriesOf } from "../plot.ts";
import { readQuery, viewOf } from "../query.ts";
import type { Folds } from "./folds.ts";

export type View = "outline" | "map" | "trash" | "search";

/** A row without a note is a line of text, and cannot be selected. `query` is the note whose result this row is. */
export type Row = { readonly depth: number; readonly note?: Note; readonly query?: NoteId; readonly text?: string };

export type Scope = { readonly view: View; readonly focus: NoteId; readonly search: string; readonly today: number };

const RESULTS_MAX = 100;

export function rowsOf(outline: Outline, folds: Folds, { view, focus, search, today }: Scope): Row[] {
  let all: Note[] | null = null;
  const notes = (): Note[] => (all ??= outline.walk().map(({ note }) => note));
  if (view === "search")
    return orProblem(0, () =>
      notes()
        .filter(readQuery(search, today).matches)
        .map((note) => ({ note, depth: 0 })),
    );
  const visits = outline.walk(view === "trash" ? TRASH : focus, ({ id }) => !folds.has(id));
  if (view !== "outline") return visits;
  const rows: Row[] = [];
  for (const visit of visits) {
    rows.push(visit);
    const found = viewOf(visit.note);
    if (found === null || folds.has(visit.note.id)) continue;
    const depth = visit.depth + 1;
    const below = (): Row[] => {
      const others = notes().filter((note) => viewOf(note) === null);
      if (found.kind === "plot")
        return plotLines(seriesOf(found.terms, others, today)).map((text) => ({ depth, text }));
      const results = others.filter(readQuery(found.terms, today).matches);
      const first = results.slice(0, RESULTS_MAX).map((note) => ({ depth, note, query: visit.note.id }));
      if (results.length > RESULTS_MAX) return [...first, { depth, text: `and ${results.length - RESULTS_MAX} more` }];
      return results.length === 0 ? [{ depth, text: "no match" }] : first;
    };
    rows.push(...orProblem(depth, below));
  }
  return rows;
}

function orProblem(depth: number, rows: () => Row[]): Row[] {
  try {
    return rows();
  } catch (error) {
    if (!(error instanceof NotebookError)) throw error;
    return [{ depth, text: error.message }];
  }
}
