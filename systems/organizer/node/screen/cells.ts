/** Text as a terminal shows it: characters of one or two cells, and control characters as escapes. */
import { escapeControls } from "../../../../runtime/text/printable.ts";

/** A flag, or a character with its marks and the emoji that are joined to it. */
const CLUSTER = /\p{RI}\p{RI}|[^\n](?:[\p{M}\p{Emoji_Modifier}]|\u200d\p{Extended_Pictographic})*|\n/gu;
const WIDE =
  /^[\u1100-\u115f\u2329\u232a\u2e80-\u303e\u3041-\ua4cf\ua960-\ua97f\uac00-\ud7a3\uf900-\ufaff\ufe10-\ufe19\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{16fe0}-\u{1b2ff}\u{1f200}-\u{1f265}\u{20000}-\u{3fffd}\p{Emoji_Presentation}]|^\p{Emoji}\ufe0f/u;
const INVISIBLE = /^[\p{Mn}\p{Me}\p{Cf}\u1160-\u11ff]/u;
const PLAIN = /^[ -~]*$/;

export function clustersOf(text: string): string[] {
  return text.match(CLUSTER) ?? [];
}

/** Safe to print. Line feeds stay. */
export function shown(text: string): string {
  return escapeControls(text).replaceAll("\t", "⇥");
}

/** Of text that is `shown`, without line feeds. */
export function widthOf(text: string): number {
  return PLAIN.test(text) ? text.length : clustersOf(text).reduce((sum, cluster) => sum + cellsOf(cluster), 0);
}

function cellsOf(cluster: string): number {
  if (cluster.length === 1 && cluster < "\u0300") return 1;
  return INVISIBLE.test(cluster) ? 0 : WIDE.test(cluster) ? 2 : 1 + (cluster.match(/\p{Mc}/gu)?.length ?? 0);
}

/** Any text as one safe line of at most `width` cells. An ellipsis marks a cut. */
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

/** Any text as safe lines of at most `width` cells, broken after spaces, and the place of the offset `cursor`. */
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
