/**
 * Executes the non-interactive `organize` commands. A request is plain data, so that it can be sent to the process that
 * has the directory open.
 */
import { quoted } from "../../../runtime/command/errors.ts";
import { escapeControls } from "../../../runtime/text/printable.ts";
import type { NoteId } from "../change.ts";
import { type NewNote, type Notebook, NotebookError } from "../notebook.ts";
import { type Outline, ROOT, TRASH, type Visit } from "../outline.ts";
import { dayOf } from "./days.ts";
import { writeJson } from "./json.ts";
import { boxOf, writeMarkdown } from "./markdown.ts";
import { readQuery } from "./query.ts";

/** The request of a non-interactive command. `under` and `id` are note ids, or unique prefixes of ids. */
export type Request = { readonly under?: string | undefined } & (
  | { readonly kind: "add" | "import"; readonly notes: readonly NewNote[] }
  | { readonly kind: "done"; readonly id: string }
  | {
      readonly kind: "list";
      readonly format: "text" | "markdown" | "json";
      readonly query?: string | undefined;
      readonly isTrash?: boolean;
    }
);

const ID_LENGTH_MIN = 3;

/**
 * Executes a request, and resolves with its output once all changes are saved. Rejects with NotebookError or
 * StorageError.
 */
export async function perform(notebook: Notebook, request: Request): Promise<string> {
  const output = outputOf(notebook, request);
  await notebook.log.saved();
  return output;
}

function outputOf(notebook: Notebook, request: Request): string {
  const { outline } = notebook;
  const parent = request.under === undefined ? ROOT : find(outline, request.under);
  if (request.kind === "done") {
    const id = find(outline, request.id);
    if (typeof outline.get(id)!.status !== "number") notebook.setStatus(id, notebook.nowMs());
    return "";
  }
  if (request.kind !== "list") {
    const ids = notebook.add(request.notes, { parent });
    return request.kind === "add" ? `${ids[0]}\n` : `Imported ${ids.length} note${ids.length === 1 ? "" : "s"}.\n`;
  }
  let visits = outline.walk(request.isTrash ? TRASH : parent);
  if (request.query !== undefined) {
    const { matches } = readQuery(request.query, dayOf(notebook.nowMs()));
    visits = visits.flatMap(({ note }) => (matches(note) ? { note, depth: 0 } : []));
  }
  if (request.format === "text") return visits.map((visit) => lineOf(outline, visit)).join("");
  return request.format === "json" ? writeJson(visits) : writeMarkdown(visits);
}

function lineOf(outline: Outline, { note: { id, text, status }, depth }: Visit): string {
  const remark = outline.isChangedInTrash(id) ? " (changed after its deletion)" : "";
  return `${id}  ${"  ".repeat(depth)}${boxOf(status)}${escapeControls(text).replaceAll("\n", "\\n")}${remark}\n`;
}

function find(outline: Outline, given: string): NoteId {
  if (given.length < ID_LENGTH_MIN) throw new NotebookError(`Give at least ${ID_LENGTH_MIN} characters of an id.`);
  const found = outline.all.filter(({ note }) => note.id.startsWith(given));
  if (found.length === 1) return found[0]!.note.id;
  const count = found.length === 0 ? "No note has" : `${found.length} notes have`;
  throw new NotebookError(`${count} an id that begins with ${quoted(given)}. "organize list" prints the ids.`);
}
