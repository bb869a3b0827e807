/** The help screen, which the `?` key opens. */
import { BINDINGS } from "./bindings.ts";
import { fitted } from "./cells.ts";

const COLUMN_WIDTH = 40;
const SYNTAX = [
  "",
  " In a note: #tag  #prio=3  #due=2027-03-31  #weight=81.5  #date=2027-03-01",
  " Search:    word  #tag  is:open  is:done  due:7d  since:2w  until:today  -word",
  " A note that begins with query: lists its matches:  query: is:open due:7d",
  " One with plot: draws them:  plot: done since:4w    plot: #weight since:3m",
];

export function helpLines(width: number): string[] {
  const entries = BINDINGS.map(([, label, about]) => ` ${label.padEnd(10)}${about}`);
  const height = width >= 2 * COLUMN_WIDTH ? Math.ceil(entries.length / 2) : entries.length;
  const lines = entries.slice(0, height).map((entry, i) => entry.padEnd(COLUMN_WIDTH) + (entries[height + i] ?? ""));
  return [...lines, ...SYNTAX].map((line) => fitted(line.trimEnd(), width));
}
