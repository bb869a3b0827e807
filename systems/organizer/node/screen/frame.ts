/**
 * Renders the screen as lines of text. All text is escaped by cells.ts, so that a note cannot send control sequences to
 * the terminal.
 */
import { addressText } from "../../../kit/single-port.ts";
import { type Note, ROOT } from "../../outline.ts";
import { boxOf } from "../markdown.ts";
import { viewOf } from "../query.ts";
import { TAG } from "../tags.ts";
import { fitted, widthOf, wrapped } from "./cells.ts";
import type { Draft } from "./draft.ts";
import { helpLines } from "./help.ts";
import { textWithLinks, warningOf } from "./label.ts";
import { mapLines } from "./mind-map.ts";
import type { Row } from "./rows.ts";
import type { Session } from "./session.ts";

export type Screen = { readonly width: number; readonly height: number; readonly hasColor: boolean };
export type Cursor = { readonly row: number; readonly column: number };
export type Frame = { readonly lines: readonly string[]; readonly cursor?: Cursor | undefined };

const STYLES = { bold: [1, 22], dim: [2, 22], inverse: [7, 27], red: [31, 39], cyan: [36, 39] } as const;
const SIZE_MIN = { width: 20, height: 5 };
const PROMPTS = { new: "New: ", edit: "Edit: ", due: "Due (2027-03-31, tomorrow, 2w): ", search: "/" };
const HINTS = {
  outline: "Enter new  a child  e edit  x done  / search  v map  ? keys  q quit",
  map: "arrows move  Space fold  f focus  v outline  ? keys  q quit",
  trash: "r restore  d confirm a deletion  Esc back",
  search: "Enter go to the note  Esc back",
  new: "Enter save and add another  Tab indent  Ctrl-N new line  Esc save",
  edit: "Enter save  Ctrl-N new line",
  due: "Enter set; an empty date removes it  Esc cancel",
};

export function frameOf(session: Session, screen: Screen): Frame {
  const { width, height } = screen;
  if (width < SIZE_MIN.width || height < SIZE_MIN.height) return { lines: [fitted("too small", width)] };
  const { draft, view, rows } = session;
  const isInline = view !== "map" && (draft?.purpose.kind === "new" || draft?.purpose.kind === "edit");
  const inline = isInline ? withDraft(session) : null;
  const prompt = draft === null || inline !== null ? null : draftFrame(draft, PROMPTS[draft.purpose.kind], width);
  const footer = footerOf(session, screen).slice(0, height >> 2);
  const pane = prompt === null ? { lines: [] } : clipped(prompt, height >> 2);
  const inner = { ...screen, height: height - 1 - pane.lines.length - footer.length };
  session.pageRows = inner.height;
  let body: Frame;
  if (session.helpTop !== null) {
    const lines = helpLines(width);
    session.helpTop = Math.max(0, Math.min(session.helpTop, lines.length - inner.height));
    body = { lines: lines.slice(session.helpTop, session.helpTop + inner.height) };
  } else if (view === "map") body = { lines: mapOf(session, inner) };
  else body = listOf(session, inline ?? { rows, index: session.index, draft: null }, inner);
  const filled = Array.from({ length: inner.height }, (_, i) => body.lines[i] ?? "");
  const cursor = pane.cursor ? lowered(pane.cursor, 1 + inner.height) : body.cursor && lowered(body.cursor, 1);
  return { lines: [headerOf(session, screen), ...filled, ...pane.lines, ...footer], cursor };
}

function paint({ hasColor }: Screen, style: keyof typeof STYLES, text: string): string {
  return hasColor && text !== "" ? `\u001b[${STYLES[style][0]}m${text}\u001b[${STYLES[style][1]}m` : text;
}

function headerOf(session: Session, screen: Screen): string {
  const { outline, notebook, view, draft, sync } = session;
  const path = outline.lineageOf(session.focus).map((id) => fitted(outline.get(id)!.text, 30));
  const title = view === "trash" ? "Trash" : view === "search" ? "Search" : ["Notes", ...path.reverse()].join(" › ");
  const isTyping = draft?.purpose.kind === "new" || draft?.purpose.kind === "edit";
  const { failure, isSaved } = notebook.log;
  const saving = failure !== null ? "NOT SAVED" : isTyping ? "editing" : isSaved ? "saved" : "saving";
  const links = [...(sync?.links ?? [])];
  const syncing =
    links.length === 0
      ? "offline"
      : links.every(({ isSynced }) => isSynced)
        ? `synced with ${links.length}`
        : "syncing";
  const status = fitted(sync === null ? saving : `${saving} · ${syncing}`, screen.width - 2);
  const left = fitted(` ${title}`, screen.width - widthOf(status) - 2);
  return paint(screen, "inverse", `${left}${" ".repeat(screen.width - widthOf(left) - widthOf(status) - 1)}${status} `);
}

function footerOf(session: Session, screen: Screen): string[] {
  const { notebook, changedInTrash, view, draft } = session;
  const { failure } = notebook.log;
  const isAlerting = changedInTrash > 0 && view !== "trash" && draft === null;
  const alert = isAlerting ? `Deleted notes that were changed elsewhere: ${changedInTrash}. T shows the trash.` : "";
  const message =
    failure === null ? session.message || alert : `Nothing can be saved until a restart: ${failure.message}`;
  if (message !== "") return wrapped(message, screen.width).lines.map((line) => paint(screen, "bold", line));
  const hint = session.helpTop === null ? HINTS[draft?.purpose.kind ?? view] : "↓ ↑ scroll  any other key closes";
  const away = session.sync?.peers.find(({ problem }) => problem !== null);
  const lines = away === undefined ? [hint] : [hint, `${addressText(away.address)}: ${away.problem}`];
  return lines.map((line) => paint(screen, "dim", fitted(line, screen.width)));
}

function mapOf(session: Session, screen: Screen): string[] {
  const { outline, folds, focus } = session;
  const labelOf = (note: Note | undefined): string => {
    if (note === undefined) return focus === ROOT ? "Notes" : outline.get(focus)!.text;
    const fold = folds.has(note.id) && outline.childrenOf(note.id).length > 0 ? "▸ " : "";
    return `${session.marked === note.id ? "*" : ""}${fold}${boxOf(note.status)}${textWithLinks(outline, note)}`;
  };
  const highlight = (text: string): string => paint(screen, "inverse", text);
  return mapLines(session.rows, { ...screen, selected: session.index, labelOf, highlight });
}

/** The rows to display, and the index of the selected row. If `draft` is not null, it is shown in place of that row. */
type Listing = { readonly rows: readonly Row[]; readonly index: number; readonly draft: Draft | null };

/**
 * Returns the rows with the draft of a new or edited note in its place. Returns null if that place is not in the view,
 * for example because another device has just deleted it.
 */
function withDraft(session: Session): Listing | null {
  const { rows, index, draft } = session;
  const { purpose } = draft!;
  if (purpose.kind !== "new")
    return "id" in purpose && session.selected?.id === purpose.id ? { rows, index, draft } : null;
  const { parent, after } = purpose.target;
  const anchor = rows.findIndex(({ note, query }) => note?.id === (after ?? parent) && query === undefined);
  if (anchor < 0 && parent !== session.focus) return null;
  const anchorDepth = rows[anchor]?.depth ?? -1;
  let end = anchor + 1;
  while (end < rows.length && rows[end]!.depth > anchorDepth) end += 1;
  const depth = anchor >= 0 && after ? anchorDepth : anchorDepth + 1;
  return { rows: rows.toSpliced(end, 0, { depth }), index: end, draft };
}

/** Renders the visible rows. The selected row is wrapped in full, and every other row is cut to one line. */
function listOf(session: Session, { rows, index, draft }: Listing, screen: Screen): Frame {
  const row = rows[index];
  if (row === undefined)
    return {
      lines: [
        "",
        fitted(session.view === "outline" ? "  No notes here. Enter adds one." : "  Nothing here.", screen.width),
      ],
    };
  const status = draft?.purpose.kind === "new" ? draft.purpose.status : (row.note?.status ?? "note");
  const whole =
    draft === null
      ? { lines: rowLines(session, row, true, screen) }
      : draftFrame(draft, `> ${indentOf(row, screen)}• ${boxOf(status)}`, screen.width);
  const { lines, cursor } = clipped(whole, screen.height);
  const others = screen.height - lines.length;
  let last = index;
  while (last < index + others && rows[last + 1]?.text !== undefined) last += 1;
  const top = Math.max(0, last - others, Math.min(session.top, index, rows.length - 1 - others));
  session.top = top;
  const plain = (from: number, to: number): string[] =>
    rows.slice(from, to).flatMap((each) => rowLines(session, each, false, screen));
  return {
    lines: [...plain(top, index), ...lines, ...plain(index + 1, top + others + 1)],
    cursor: cursor && lowered(cursor, index - top),
  };
}

function rowLines(session: Session, row: Row, isSelected: boolean, screen: Screen): string[] {
  const { outline, folds, view } = session;
  const { note } = row;
  const indent = indentOf(row, screen);
  if (note === undefined) return [fitted(`  ${indent}${row.text}`, screen.width)];
  const isResult = view === "search" || row.query !== undefined;
  const isBranch = outline.childrenOf(note.id).length > 0 || viewOf(note) !== null;
  const bullet = isResult ? "→" : !isBranch ? "•" : folds.has(note.id) ? "▸" : "▾";
  const head = `${isSelected ? ">" : " "}${session.marked === note.id ? "*" : " "}${indent}${bullet} ${boxOf(note.status)}`;
  const cells = screen.width - head.length;
  const warning = warningOf(outline, note, session.today);
  const parent = isResult ? outline.get(outline.parentOf(note.id)!) : undefined;
  const remark = fitted(warning ? ` (${warning})` : parent ? `  in ${fitted(parent.text, 24)}` : "", cells >> 1);
  const text = textWithLinks(outline, note);
  const textCells = cells - widthOf(remark);
  const lines = isSelected ? wrapped(text, textCells).lines : [fitted(text, textCells)];
  return lines.map((line, i) => {
    const tagged = line.replace(TAG, (tag) => paint(screen, "cyan", tag));
    const styled = isSelected
      ? paint(screen, "inverse", line)
      : typeof note.status === "number"
        ? paint(screen, "dim", line)
        : tagged;
    const tail = i === lines.length - 1 ? paint(screen, warning ? "red" : "dim", remark) : "";
    return (i === 0 ? head : " ".repeat(head.length)) + styled + tail;
  });
}

function indentOf({ depth }: Row, { width }: Screen): string {
  return "  ".repeat(Math.min(depth, Math.floor(width / 6)));
}

function draftFrame({ text, cursor }: Draft, prompt: string, width: number): Frame {
  const head = fitted(prompt, width - 4);
  const { lines, row, column } = wrapped(text, width - head.length - 1, cursor);
  return {
    lines: lines.map((line, i) => (i === 0 ? head : " ".repeat(head.length)) + line),
    cursor: { row, column: head.length + column },
  };
}

/** Cuts a frame to at most `height` lines, keeping the cursor's line visible. */
function clipped({ lines, cursor }: Frame, height: number): Frame {
  const start = Math.max(0, (cursor?.row ?? 0) - height + 1);
  return { lines: lines.slice(start, start + height), cursor: cursor && lowered(cursor, -start) };
}

function lowered({ row, column }: Cursor, rows: number): Cursor {
  return { row: row + rows, column };
}
