/**
 * Colours, wrapping and tables for terminal output. Colour is decided by `--color` or `--no-color`, then NO_COLOR, then
 * FORCE_COLOR, and then whether the output is a terminal.
 */
import { Chalk, type ChalkInstance } from "chalk";
import { grouped } from "../../runtime/text/numbers.ts";

export { counted, grouped } from "../../runtime/text/numbers.ts";

export type ColorPreference = boolean | undefined;

/**
 * Creates the chalk instance for terminal output. Its colour level is set explicitly, because chalk ignores NO_COLOR.
 */
export function makeStyle(preference: ColorPreference, isTerminal: boolean, env: NodeJS.ProcessEnv): ChalkInstance {
  return new Chalk({ level: isColored(preference, isTerminal, env) ? 1 : 0 });
}

function isColored(preference: ColorPreference, isTerminal: boolean, env: NodeJS.ProcessEnv): boolean {
  if (preference !== undefined) return preference;
  if (env["NO_COLOR"] !== undefined && env["NO_COLOR"] !== "") return false;
  const forced = env["FORCE_COLOR"];
  if (forced !== undefined) return forced !== "0" && forced !== "false";
  return isTerminal && env["TERM"] !== "dumb";
}

/** Formats a large number briefly, such as 12345678 as "12.3 M". */
export function compact(value: number): string {
  if (value >= 1e9) return `${(value / 1e9).toFixed(1)} G`;
  if (value >= 1e6) return `${(value / 1e6).toFixed(1)} M`;
  if (value >= 1e4) return `${(value / 1e3).toFixed(0)} k`;
  return grouped(value);
}

/**
 * Joins `lead` and the words, wrapping them at `width`. Continuation lines begin with `indent`. A word that is too wide
 * is not split.
 */
export function wrapped(lead: string, words: string | readonly string[], width: number, indent = ""): string[] {
  const [first = "", ...rest] = typeof words === "string" ? words.split(" ") : words;
  const lines = [`${lead}${first}`];
  for (const word of rest) {
    const line = `${lines.at(-1)} ${word}`;
    if (line.length <= width) lines[lines.length - 1] = line;
    else lines.push(`${indent}${word}`);
  }
  return lines;
}

/** Appends a comma to each item but the last, so that `wrapped` can format the items as a list. */
export function withCommas(items: readonly string[]): string[] {
  return items.map((item, i) => (i === items.length - 1 ? item : `${item},`));
}

/**
 * Formats rows as a table, with each column padded to its widest cell. The first column is aligned left, and the others
 * right.
 */
export function table(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((cell, i) => {
      widths[i] = Math.max(widths[i] ?? 0, cell.length);
    });
  }
  return rows.map((row) =>
    row
      .map((cell, i) => (i === 0 ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!)))
      .join("  ")
      .trimEnd(),
  );
}
