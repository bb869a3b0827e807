/** The rows of a view: notes, the results of queries, and lines of plots. */
import type { NoteId } from "../../change.ts";
import { NotebookError } from "../../notebook.ts";
import { type Note, type Outline, ROOT, TRASH, type Visit } from "../../outline.ts";
import { plotLines, seriesOf } from "../plot.ts";
import { readQuery, viewOf } from "../query.ts";
import type { Folds } from "./folds.ts";

export type View = "outline" | "map" | "trash" | "search";

/**
 * A row of the screen. A row without a `note` is plain text, and cannot be selected. For a query result, `query` is the
 * id of the note that holds the query.
 */
export type Row = { readonly depth: number; readonly note?: Note; readonly query?: NoteId; readonly text?: string };

export type Scope = { readonly view: View; readonly focus: NoteId; readonly search: string; readonly today: number };

const RESULTS_MAX = 100;

export function rowsOf(outline: Outline, folds: Folds, { view, focus, search, today }: Scope): Row[] {
  if (view === "search")
    return orProblem(0, () => matching(outline, search, today).map((note) => ({ note, depth: 0 })));
  const top = view === "trash" ? TRASH : focus;
  const visits = top === ROOT ? outline.all : outline.walk(top);
  const rows: Row[] = [];
  for (let i = 0; i < visits.length; i++) {
    const { note, depth } = visits[i]!;
    rows.push(visits[i]!);
    const found = view === "outline" ? viewOf(note) : null;
    if (found === null && (visits[i + 1]?.depth ?? 0) <= depth) continue;
    if (folds.has(note.id)) while ((visits[i + 1]?.depth ?? 0) > depth) i += 1;
    else if (found !== null) rows.push(...orProblem(depth + 1, () => resultsOf(outline, visits[i]!, today)));
  }
  return rows;
}

/** Returns the rows shown below a `query:` or `plot:` note: its matches, or the lines of its chart. */
function resultsOf(outline: Outline, visit: Visit, today: number): Row[] {
  const { kind, terms } = viewOf(visit.note)!;
  const depth = visit.depth + 1;
  const others = (query: string): Note[] => matching(outline, query, today).filter((note) => viewOf(note) === null);
  if (kind === "plot") {
    const notes = others(/^#[^\s=]+/.exec(terms)?.[0] ?? "is:done");
    return plotLines(seriesOf(terms, notes, today)).map((text) => ({ depth, text }));
  }
  const results = others(terms);
  const first = results.slice(0, RESULTS_MAX).map((note) => ({ depth, note, query: visit.note.id }));
  if (results.length > RESULTS_MAX) return [...first, { depth, text: `and ${results.length - RESULTS_MAX} more` }];
  return results.length === 0 ? [{ depth, text: "no match" }] : first;
}

function matching(outline: Outline, query: string, today: number): Note[] {
  const { matches } = readQuery(query, today);
  const notes: Note[] = [];
  for (const { note } of outline.all) if (matches(note)) notes.push(note);
  return notes;
}

function orProblem(depth: number, rows: () => Row[]): Row[] {
  try {
    return rows();
  } catch (error) {
    if (!(error instanceof NotebookError)) throw error;
    return [{ depth, text: error.message }];
  }
}
