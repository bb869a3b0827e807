/**
 * Renders the mind map: the tree of notes from left to right, with one leaf per line and each parent centred between
 * its children.
 */
import type { Note } from "../../outline.ts";
import { fitted, widthOf } from "./cells.ts";
import type { Row } from "./rows.ts";

/** A node of the mind map, with its column and line. `lines` holds the line numbers of its children. */
type Branch = { readonly note: Note | undefined; readonly column: number; line: number; readonly lines: number[] };

export type MapOptions = {
  readonly width: number;
  readonly height: number;
  readonly selected: number;
  /** Returns the label of a note, or of the map's root if `note` is undefined. */
  readonly labelOf: (note: Note | undefined) => string;
  readonly highlight: (text: string) => string;
};

const COLUMN_WIDTH_MAX = 24;
const LEAF_WIDTH_MIN = 16;
/** Box-drawing characters, indexed by a bit mask of their arms: up 1, down 2, left 4, right 8. */
const JUNCTIONS = "   │ ┘┐┤ └┌├─┴┬┼";

const layouts = new WeakMap<readonly Row[], readonly Branch[]>();

/** Renders the part of the mind map around the selected row. */
export function mapLines(rows: readonly Row[], { width, height, selected, labelOf, highlight }: MapOptions): string[] {
  const branches = layouts.get(rows) ?? layOut(rows);
  layouts.set(rows, branches);
  const current = branches[selected + 1] ?? branches[0]!;
  const lineCount = branches.at(-1)!.line + 1;
  const top = Math.max(0, Math.min(current.line - (height >> 1), lineCount - height));
  const bottom = Math.min(lineCount, top + height);
  const columns: Branch[][] = [];
  for (const branch of branches)
    if ((branch.lines[0] ?? branch.line) < bottom && (branch.lines.at(-1) ?? branch.line) >= top)
      (columns[branch.column] ??= []).push(branch);
  const widthMax = Math.min(COLUMN_WIDTH_MAX, width - 4);
  const labelAt = (branch: Branch, cells: number): string =>
    fitted(`${branch === current ? ">" : " "}${labelOf(branch.note)}`, cells);
  // A leaf of the mind map may use the rest of its line, so its label does not count towards the column's width.
  const cellsOf = (branch: Branch): number => (branch.lines.length === 0 ? 0 : widthOf(labelAt(branch, widthMax)));
  const widths = columns.map((column) => 3 + Math.max(...column.map(cellsOf)));
  let first = 0;
  const reach = (): number =>
    widths.slice(first, current.column + 1).reduce((sum, cells) => sum + cells, LEAF_WIDTH_MIN);
  while (first < current.column && reach() > width) first += 1;
  return Array.from({ length: bottom - top }, (_, i) => {
    let text = "";
    let left = width;
    for (let column = first; column < columns.length && left > 0; column++) {
      const line = top + i;
      const own = columns[column]!.find((branch) => branch.line === line);
      const isLeaf = own?.lines.length === 0;
      const cells = isLeaf ? left : Math.min(left, widths[column]!);
      const label = own === undefined ? "" : labelAt(own, isLeaf ? cells : Math.min(widthMax, cells));
      text += own === current ? highlight(label) : label;
      if (isLeaf || cells < widths[column]!) break;
      const gap = cells - widthOf(label) - 3;
      const junction = junctionAt(columns[column]!, line);
      text += (own === undefined ? " ".repeat(gap + 2) : ` ${"─".repeat(gap + 1)}`) + junction;
      left -= cells;
    }
    return text;
  });
}

function junctionAt(column: readonly Branch[], line: number): string {
  const parent = column.find(({ lines }) => lines[0]! <= line && line <= lines.at(-1)!);
  if (parent === undefined) return " ";
  const { lines } = parent;
  const arms = [lines[0]! < line, line < lines.at(-1)!, parent.line === line, lines.includes(line)];
  return JUNCTIONS[arms.reduce((bits, hasArm, i) => bits + (Number(hasArm) << i), 0)]!;
}

/** Assigns a column and a line to each node of the mind map. Returns the root, followed by one node per row. */
function layOut(rows: readonly Row[]): Branch[] {
  const branches: Branch[] = [{ note: undefined, column: 0, line: 0, lines: [] }];
  const path = [...branches];
  let leafCount = 0;
  const closeTo = (length: number): void => {
    while (path.length > length) {
      const branch = path.pop()!;
      branch.line = branch.lines.length === 0 ? leafCount++ : (branch.lines[0]! + branch.lines.at(-1)!) >> 1;
      path.at(-1)?.lines.push(branch.line);
    }
  };
  for (const { note, depth } of rows) {
    closeTo(depth + 1);
    const branch = { note, column: depth + 1, line: 0, lines: [] };
    branches.push(branch);
    path.push(branch);
  }
  closeTo(0);
  return branches;
}
