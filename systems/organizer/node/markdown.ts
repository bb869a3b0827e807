/**
 * Markdown import and export of notes. Each list item, heading or paragraph is a note, and inline markup stays in its
 * text. The writer escapes only what would change the structure or be lost, so that every text survives a round trip.
 */
import { ID_PATTERN, type Status } from "../change.ts";
import { linksOf, type NewNote, NotebookError, TEXT_LENGTH_MAX } from "../notebook.ts";
import type { Visit } from "../outline.ts";

type Block = { readonly depth: number; readonly status: Status; readonly lines: string[]; id?: string };
/** An open list item, which later lines may continue or nest under. `column` is the column at which its text begins. */
type Item = { readonly indent: number; readonly column: number; readonly block: Block };

/**
 * Maximum length of an input line. It exceeds the limit of a note's text, because escaping turns one character into up
 * to eight.
 */
const LINE_LENGTH_MAX = 10 * TEXT_LENGTH_MAX;
const BULLET = /^([-*+•◦▪‣]|\d{1,9}[.)])([ \t]+|$)/;
const CHECKBOX = /^\[([ xX])\](?:[ \t]+|$)/;
const HEADING = /^(#{1,6})(?:[ \t]+|$)/;
const UNDERLINE = /^(?:=+|-{2,})$/;
const RULE = /^(?:[-*_][ \t]*){3,}$/;
const FENCE = /^(?:`{3,}(?!.*`)|~{3,})/;
const ANCHOR = new RegExp(` \\^(${ID_PATTERN})$`);
/**
 * Placeholder for the text of an empty note. Markdown would parse a bare "-" below a line of text as a heading's
 * underline.
 */
const EMPTY = "<!-- -->";
const OPENS_BLOCK =
  /^(?:[-*+](?:[ \t]|$)|[-*_=:|][-*_=:| \t]*$|#{1,6}(?:[ \t]|$)|[<>]|```|~~~|\[[ xX]\]|\[.*\]:|\\[!-/:-@[-`{-~])/;
const UNSAFE =
  /[^\P{Cc}\t\n]|[\u2028\u2029\u202a-\u202e\u2066-\u2069\ufeff\ud800-\udfff]|&(?=#)|^\s|\s$|[^\S\n](?=\n)|(?<=^|\n *)(?:[•◦▪‣]|[^\S \n])/gu;

/**
 * Returns the checkbox prefix for a task, or "" for a plain note. Markdown export, the screen and `organize list` all
 * use it.
 */
export function boxOf(status: Status): string {
  return status === "note" ? "" : status === "open" ? "[ ] " : "[x] ";
}

export function writeMarkdown(visits: readonly Visit[]): string {
  const linked = new Set(visits.flatMap(({ note }) => linksOf(note.text)));
  const items = visits.map(({ note: { id, text, status }, depth }) => {
    const indent = "  ".repeat(depth);
    const safe = text.replace(UNSAFE, entityOf);
    // Escape "[x]" in an open task, because GitHub's parser treats a task as completed if that occurs anywhere in its
    // line.
    const lines = (status === "open" ? safe.replace(/\[(?=x\])/gi, entityOf) : safe).split("\n");
    const [first, ...more] = lines.map(escapeLine);
    const head = `${indent}- ${boxOf(status)}${first || EMPTY}${linked.has(id) ? ` ^${id}` : ""}\n`;
    return head + more.map((line) => (line === "" ? "\n" : `${indent}  ${line}\n`)).join("");
  });
  return items.join("");
}

function entityOf(character: string): string {
  return `&#${character.charCodeAt(0)};`;
}

function escapeLine(line: string): string {
  const rest = line.trimStart();
  const escaped = OPENS_BLOCK.test(rest) ? `\\${rest}` : rest.replace(/^\d+(?=\\*[.)](?:[ \t]|$))/, "$&\\");
  return line.slice(0, line.length - rest.length) + escaped.replace(ANCHOR, " &#94;$1");
}

function unescapeLine(line: string): string {
  return line
    .replace(/^( *)\\(?=[!-/:-@[-`{-~])|^( *\d+)\\(?=\\*[.)](?:[ \t]|$))/, "$1$2")
    .replace(/&#(\d{1,7});/g, (all, code) => (Number(code) > 0x10ffff ? all : String.fromCodePoint(Number(code))));
}

/**
 * Parses Markdown into notes. A heading, or a paragraph directly above a list, becomes the parent of what follows.
 * Throws NotebookError if a line is too long.
 */
export function readMarkdown(text: string): NewNote[] {
  const reader = new Reader();
  const lines = text.split(/\r\n?|\n/);
  const long = lines.findIndex(({ length }) => length > LINE_LENGTH_MAX);
  if (long >= 0)
    throw new NotebookError(`Line ${long + 1} is too long: a note can have at most ${TEXT_LENGTH_MAX} characters.`);
  const frontEnd = lines[0] === "---" && /^[\w-]+:/.test(lines[1] ?? "") ? lines.indexOf("---", 1) : -1;
  if (frontEnd > 0) reader.blocks.push({ depth: 0, status: "note", lines: lines.slice(1, frontEnd) });
  for (const line of lines.slice(frontEnd + 1)) reader.take(line);
  return reader.blocks.map(({ lines, ...block }) => ({ ...block, text: lines.join("\n") }));
}

/**
 * Parses pasted text into notes. Text with bullets, headings or code fences is read as Markdown. Otherwise each line is
 * a note, nested by its indentation.
 */
export function readPasted(text: string): NewNote[] {
  const lines = text.split(/\r\n?|\n/);
  const isMarkdown = lines.some((line) => [BULLET, HEADING, FENCE].some((start) => start.test(line.trimStart())));
  return readMarkdown(isMarkdown ? text : lines.map((line) => line.replace(/\S/, "- $&")).join("\n"));
}

class Reader {
  readonly blocks: Block[] = [];
  /** The levels of the headings that enclose the current line, outermost first. */
  #headings: number[] = [];
  #items: Item[] = [];
  /** The most recently parsed Markdown block if it is a paragraph outside any list, otherwise null. */
  #paragraph: Block | null = null;
  /** The paragraph directly above the current list, which becomes the parent of its items. Null if there is none. */
  #title: Block | null = null;
  #fence: { readonly mark: string; readonly column: number } | null = null;
  #blankCount = 0;

  take(raw: string): void {
    const rest = raw.replace(/^[ \t\u00a0]+/, "");
    const indent = columnAfter(raw.slice(0, raw.length - rest.length));
    const line = rest.trimEnd();
    if (line === "") {
      this.#blankCount += 1;
      return;
    }
    if (this.#fence === null || indent < this.#fence.column) this.#structure(line, indent);
    else {
      this.#continue(" ".repeat(indent - this.#fence.column) + line);
      if (line.startsWith(this.#fence.mark) && /^[`~]+$/.test(line)) this.#fence = null;
    }
    this.#blankCount = 0;
  }

  #structure(line: string, indent: number): void {
    this.#fence = null;
    const heading = indent < (this.#items[0]?.column ?? 4) ? HEADING.exec(line) : null;
    if (this.#paragraph !== null && this.#blankCount === 0 && UNDERLINE.test(line)) {
      const { lines } = this.blocks.pop()!;
      this.#heading(line.startsWith("=") ? 1 : 2, "").lines.splice(0, 1, ...lines);
    } else if (RULE.test(line)) this.#paragraph = null;
    else if (heading !== null) this.#heading(heading[1]!.length, line.slice(heading[0].length).replace(/[ \t]#+$/, ""));
    else if (BULLET.test(line)) this.#item(line, indent);
    else this.#text(line, indent);
  }

  #heading(level: number, text: string): Block {
    this.#headings = [...this.#headings.filter((open) => open < level), level];
    this.#items = [];
    return this.#open(this.#headings.length - 1, text.trimEnd());
  }

  #item(line: string, indent: number): void {
    if (this.#items.length === 0) this.#title = this.#paragraph;
    while (this.#items.length > 0 && this.#items.at(-1)!.indent >= indent) this.#items.pop();
    const [marker] = BULLET.exec(line)!;
    const box = CHECKBOX.exec(line.slice(marker.length));
    const text = line.slice(marker.length + (box?.[0].length ?? 0));
    const depth = this.#depthBelow(this.#items.at(-1)?.block ?? this.#title);
    const block = this.#open(depth, text, box === null ? "note" : box[1] === " " ? "open" : 0);
    const column = Math.max(indent + 2, columnAfter(" ".repeat(indent) + marker));
    this.#items.push({ indent, column, block });
    this.#noteFence(text, column);
  }

  #text(line: string, indent: number): void {
    const isAdjacent = this.#blankCount === 0 && (this.#paragraph !== null || this.#items.length > 0);
    if (!isAdjacent) while (this.#items.length > 0 && this.#items.at(-1)!.indent >= indent) this.#items.pop();
    const item = this.#items.at(-1);
    const column = Math.min(indent, item?.column ?? 0);
    if (isAdjacent || (item !== undefined && item.block === this.blocks.at(-1)))
      this.#continue(" ".repeat(indent - column) + unescapeLine(line));
    else {
      const block = this.#open(this.#depthBelow(item?.block ?? null), line);
      if (item === undefined) this.#paragraph = block;
      else this.#items.push({ indent: indent - 1, column: indent, block });
    }
    this.#noteFence(line, column);
  }

  #depthBelow(parent: Block | null): number {
    return parent === null ? this.#headings.length : parent.depth + 1;
  }

  #noteFence(line: string, column: number): void {
    const mark = FENCE.exec(line)?.[0];
    if (mark !== undefined) this.#fence = { mark, column };
  }

  #open(depth: number, line: string, status: Status = "note"): Block {
    const id = ANCHOR.exec(line)?.[1];
    const text = line.replace(ANCHOR, "");
    const block = { depth, status, lines: [text === EMPTY ? "" : unescapeLine(text)], ...(id && { id }) };
    this.blocks.push(block);
    this.#paragraph = null;
    return block;
  }

  #continue(line: string): void {
    this.blocks.at(-1)!.lines.push("\n".repeat(this.#blankCount) + line);
  }
}

/** Returns the column that follows `text`, with a tab stop at every fourth column. */
function columnAfter(text: string): number {
  return [...text].reduce((column, character) => (character === "\t" ? column + 4 - (column % 4) : column + 1), 0);
}
