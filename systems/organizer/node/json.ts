/**
 * JSON import and export of notes, as a flat list in depth-first order. Unlike Markdown, it keeps creation and
 * completion times.
 */
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import { demandUniqueKeys, parseJson } from "../../../runtime/files/json-document.ts";
import { escapeControls } from "../../../runtime/text/printable.ts";
import type { NewNote } from "../notebook.ts";
import type { Visit } from "../outline.ts";
import { readDate } from "./days.ts";

const VERSION = 1;
const FIELDS = ["id", "depth", "text", "status", "created", "completed"];
const TIME = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[-+]\d\d:?\d\d)$/;

export function writeJson(visits: readonly Visit[]): string {
  const timeOf = (ms: unknown): string | undefined =>
    typeof ms === "number" && ms > 0 ? new Date(ms).toISOString() : undefined;
  const lines = visits.map(({ note: { id, text, status, createdMs }, depth }) => {
    const state = typeof status === "number" ? "done" : status;
    return `\n  ${JSON.stringify({ id, depth, text, status: state, created: timeOf(createdMs), completed: timeOf(status) })}`;
  });
  return escapeControls(`{"version":${VERSION},"notes":[${lines.join(",")}\n]}\n`);
}

/** Parses and validates a JSON export of notes. Throws UsageError, with a message that begins with `file`. */
export function readJson(text: string, file: string): NewNote[] {
  const refuse = (place: string, expected: string, found: unknown): never => {
    throw new UsageError(`${file}: ${place}: expected ${expected}, found ${quoted(found)}. Nothing was imported.`);
  };
  const document = parseJson(text, file) as { readonly version?: unknown; readonly notes?: unknown } | null;
  demandUniqueKeys(text, file);
  if (document?.version !== VERSION) return refuse("version", `${VERSION}`, document?.version);
  if (!Array.isArray(document.notes)) return refuse("notes", "a list", document.notes);
  let depthMax = 0;
  return document.notes.map((note: { readonly [field: string]: unknown } | null, i): NewNote => {
    const at = (field: string, expected: string): never => refuse(`notes[${i}].${field}`, expected, note?.[field]);
    const timeOf = (field: string): number | undefined => {
      const value = note?.[field] ?? null;
      if (value === null) return undefined;
      const ms = typeof value === "string" && readDate(TIME.exec(value)?.[1]) !== null ? Date.parse(value) : -1;
      return ms >= 0 ? ms : at(field, "a time from 1970 on, such as 2027-03-31T09:30:00Z");
    };
    const { id, depth = 0, text, status = "note" } = note ?? {};
    if (typeof text !== "string") return at("text", "a string");
    const stray = Object.keys(note!).find((field) => !FIELDS.includes(field));
    if (stray !== undefined) return refuse(`notes[${i}]`, `only the fields ${FIELDS.join(", ")}`, stray);
    if (id !== undefined && typeof id !== "string") return at("id", "a string");
    if (typeof depth !== "number" || !Number.isInteger(depth) || depth < 0 || depth > depthMax)
      return at("depth", `an integer from 0 to ${depthMax}`);
    if (status !== "note" && status !== "open" && status !== "done") return at("status", "note, open or done");
    const createdMs = timeOf("created");
    const completedMs = timeOf("completed");
    if (status !== "done" && completedMs !== undefined) return at("status", '"done" for a completed task');
    depthMax = depth + 1;
    const optional = { ...(id !== undefined && { id }), ...(createdMs !== undefined && { createdMs }) };
    return { text, depth, status: status === "done" ? (completedMs ?? 0) : status, ...optional };
  });
}
