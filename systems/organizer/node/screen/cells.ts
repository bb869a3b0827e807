/**
 * Measures, truncates and wraps text for a terminal, where a character takes up to two cells. Control characters are
 * escaped.
 */
import stringWidth from "string-width";
import { escapeControls } from "../../../../runtime/text/printable.ts";

/** Matches one grapheme cluster: a flag emoji, or a character with its combining marks and joined emoji. */
const CLUSTER = /\p{RI}\p{RI}|[^\n](?:[\p{M}\p{Emoji_Modifier}]|\u200d\p{Extended_Pictographic})*|\n/gu;
const PLAIN = /^[ -~]*$/;

export function clustersOf(text: string): string[] {
  return text.match(CLUSTER) ?? [];
}

/** Escapes tabs and other control characters, except line feeds, so that the text is safe to print. */
export function shown(text: string): string {
  return escapeControls(text).replaceAll("\t", "⇥");
}

/** Returns the width of a text in terminal cells. The text must already be escaped, and have no line feeds. */
export function widthOf(text: string): number {
  return PLAIN.test(text) ? text.length : clustersOf(text).reduce((sum, cluster) => sum + cellsOf(cluster), 0);
}

function cellsOf(cluster: string): number {
  return cluster.length === 1 && cluster < "\u0300" ? 1 : stringWidth(cluster);
}

/** Escapes a text and fits it on one line of at most `width` terminal cells. A truncated text ends with an ellipsis. */
export function fitted(text: string, width: number): string {
  if (width <= 0) return "";
  const head = text.slice(0, 16 * width);
  const line = shown(head).replaceAll("\n", "↵");
  if (head === text && widthOf(line) <= width) return line;
  let kept = "";
  let cells = 1;
  for (const cluster of clustersOf(line)) {
    if ((cells += cellsOf(cluster)) > width) break;
    kept += cluster;
  }
  return `${kept}…`;
}

export type Wrapped = { readonly lines: string[]; readonly row: number; readonly column: number };

/**
 * Escapes a text and wraps it at spaces into lines of at most `width` terminal cells. Also returns the row and column
 * of the text offset `cursor`.
 */
export function wrapped(text: string, width: number, cursor: number = 0): Wrapped {
  const lines = [""];
  let cells = 0;
  let offset = 0;
  let row = 0;
  let column = 0;
  const breakLine = (): void => {
    lines.push("");
    cells = 0;
  };
  const at = shown(text.slice(0, cursor)).length;
  for (const word of shown(text).match(/[^ \n]+ ?|[ \n]/g) ?? []) {
    if (word !== "\n" && cells > 0 && cells + widthOf(word) > width) breakLine();
    for (const cluster of clustersOf(word)) {
      const size = cluster === "\n" ? 0 : cellsOf(cluster);
      if (cells > 0 && cells + size > width) breakLine();
      if (offset <= at) [row, column] = [lines.length - 1, cells];
      offset += cluster.length;
      if (cluster === "\n") breakLine();
      else lines[lines.length - 1] += cluster;
      cells += size;
    }
  }
  return offset <= at ? { lines, row: lines.length - 1, column: cells } : { lines, row, column };
}
