/** Bar charts over time: of completed tasks (`plot: done`), or of the numbers of a tag (`plot: #weight`). */
import { NotebookError } from "../notebook.ts";
import type { Note } from "../outline.ts";
import { dateOf } from "./days.ts";
import { readQuery } from "./query.ts";
import { dayOfNote, numberOf, tagOf } from "./tags.ts";

/**
 * The data of a bar chart from day `first` to day `last`. `values` holds each bar's number of tasks or mean tag value,
 * or null for a bar without data.
 */
export type Series = {
  readonly first: number;
  readonly last: number;
  readonly barDays: number;
  readonly values: readonly (number | null)[];
  readonly isCount: boolean;
  /** Tags whose value is not a number, such as "#weight=80,5". Their notes are left out of the chart. */
  readonly unreadable: readonly string[];
};

const DEFAULT_DAYS = 14;
const BARS_MAX = 31;
const HEIGHT = 4;
const BLOCKS = " ▁▂▃▄▅▆▇█";

/** Computes the chart data for the terms of a `plot:` note. Throws NotebookError if the terms are invalid. */
export function seriesOf(terms: string, notes: readonly Note[], today: number): Series {
  const [, subject, rest = ""] = /^(done|#[^\s=]+)(\s.*)?$/s.exec(terms.toLowerCase()) ?? [];
  if (subject === undefined) throw new NotebookError('A plot begins with "done" or with a tag, such as "#weight".');
  const isCount = subject === "done";
  const { matches, since, until } = readQuery(`${isCount ? "is:done" : subject} ${rest}`, today);
  const last = until ?? today;
  const first = since ?? last - DEFAULT_DAYS + 1;
  if (first > last) throw new NotebookError("The plot begins after its end.");
  const barDays = Math.ceil((last - first + 1) / BARS_MAX);
  const bars = Array.from({ length: Math.floor((last - first) / barDays) + 1 }, () => ({ count: 0, sum: 0 }));
  const unreadable: string[] = [];
  for (const note of notes.filter(matches)) {
    const day = dayOfNote(note);
    const value = isCount ? 1 : numberOf(note, subject.slice(1));
    if (day === null || day < first || day > last) continue;
    if (value === null) {
      const text = tagOf(note, subject.slice(1));
      if (text) unreadable.push(`${subject}=${text}`);
      continue;
    }
    const bar = bars[Math.floor((day - first) / barDays)]!;
    bar.count += 1;
    bar.sum += value;
  }
  const values = bars.map(({ count, sum }) => (count === 0 ? null : isCount ? count : sum / count));
  return { first, last, barDays, values, isCount, unreadable };
}

export function plotLines(series: Series): string[] {
  const [first, ...others] = series.unreadable;
  if (first === undefined) return chartLines(series);
  const more = others.length === 0 ? "" : ` and ${others.length} more`;
  return [...chartLines(series), `not plotted: ${first}${more} (write a number such as 80.5)`];
}

/**
 * Draws a bar chart as lines of text. The axis starts at zero for counts. For means it starts at the lowest mean, which
 * gets the smallest visible bar.
 */
function chartLines({ first, last, barDays, values, isCount }: Series): string[] {
  const known = values.filter((value) => value !== null);
  const span = `${dateOf(first)} to ${dateOf(last)}`;
  if (known.length === 0) return [`nothing from ${span}`];
  const low = isCount ? 0 : Math.min(...known);
  const high = Math.max(...known);
  const levelOf = (value: number): number =>
    Math.max(1, Math.round(8 * HEIGHT * (high === low ? 1 : (value - low) / (high - low))));
  const labels = [high, low].map((value) => String(Number(value.toPrecision(5))));
  const margin = Math.max(...labels.map(({ length }) => length));
  const lines = Array.from({ length: HEIGHT }, (_, row) => {
    const below = 8 * (HEIGHT - 1 - row);
    const bars = values.map((value) => BLOCKS[value === null ? 0 : Math.max(0, Math.min(8, levelOf(value) - below))]);
    const label = row === 0 ? labels[0]! : row === HEIGHT - 1 ? labels[1]! : "";
    return `${label.padStart(margin)}│${bars.join(" ")}`;
  });
  const unit = barDays === 1 ? "day" : `${barDays} days`;
  return [...lines, `${" ".repeat(margin)}└ ${span}, ${isCount ? "tasks" : "mean"} per ${unit}`];
}
