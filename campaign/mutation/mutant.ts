/** A mutant is one mechanical change to one source file. This module computes its id and diff, and samples mutants. */
import { createHash } from "node:crypto";
import { quoted, UsageError } from "../../runtime/command/errors.ts";

/** A position in a source file. Lines and columns count from 1, and columns are in UTF-16 code units. */
export type Position = { readonly line: number; readonly column: number };

export type Mutation = {
  /** The path of the mutated file, relative to the working directory and with forward slashes. */
  readonly file: string;
  /** The kind of change, as StrykerJS names it: "EqualityOperator". */
  readonly mutator: string;
  /** The range of source text that is replaced. `end` is exclusive. */
  readonly location: { readonly start: Position; readonly end: Position };
  readonly replacement: string;
};

export type Mutant = Mutation & { readonly id: string };

const ID_LENGTH = 10;

export function hashOf(...parts: readonly (string | number)[]): string {
  return createHash("sha256").update(parts.join("\0")).digest("hex");
}

/** Splits text at JavaScript's line terminators, so that line numbers agree with the parser's. */
export function linesOf(text: string): string[] {
  return text.split(/\r\n|[\n\r\u2028\u2029]/);
}

/**
 * Assigns ids to the mutations of one file. An id depends on the text of the mutant's first line, not on its line
 * number.
 */
export function identify(mutations: readonly Mutation[], text: string): Mutant[] {
  const lines = linesOf(text);
  const seen = new Map<string, number>();
  return mutations.map((mutation) => {
    const { file, mutator, location, replacement } = mutation;
    const key = hashOf(file, mutator, lines[location.start.line - 1]!.trim(), replacement);
    const occurrence = seen.get(key) ?? 0;
    seen.set(key, occurrence + 1);
    return { id: hashOf(key, occurrence).slice(0, ID_LENGTH), ...mutation };
  });
}

/**
 * Returns a uniform sample of mutants, in the order of `all`. It includes every smaller sample with the same seed, and
 * an edit to the sources changes few of its members.
 */
export function drawSample(all: readonly Mutant[], size: number, seed: string): Mutant[] {
  const ranked = all.map(({ id }) => ({ id, rank: hashOf(seed, id) })).sort((a, b) => (a.rank < b.rank ? -1 : 1));
  const drawn = new Set(ranked.slice(0, size).map(({ id }) => id));
  return all.filter(({ id }) => drawn.has(id));
}

/**
 * Returns the mutants with these names. A name is an id, or `file:line` for all mutants that start on that line. Throws
 * UsageError for an unknown name.
 */
export function pickNamed(all: readonly Mutant[], names: readonly string[]): Mutant[] {
  const namesOf = ({ id, file, location }: Mutant): string[] => [id, `${file}:${location.start.line}`];
  const known = new Set(all.flatMap(namesOf));
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw new UsageError(
      `--only: the files have no mutant ${quoted(unknown)}. Expected an id or file:line from a report; an id changes when its line is edited.`,
    );
  return all.filter((mutant) => namesOf(mutant).some((name) => names.includes(name)));
}

/** The mutant as a unified diff of whole lines, without context. */
export function diffOf({ file, mutator, location: { start, end }, replacement }: Mutation, text: string): string {
  const before = linesOf(text).slice(start.line - 1, end.line);
  const head = before[0]!.slice(0, start.column - 1);
  const tail = before.at(-1)!.slice(end.column - 1);
  // The diff may need parentheses: in `a && b && c`, mutating `a && b` gives `(a || b) && c`.
  const isOperand =
    mutator === "LogicalOperator" && (/(&&|\|\||\?\?)\s*$/.test(head) || /^\s*(&&|\|\||\?\?)/.test(tail));
  const after = linesOf(`${head}${isOperand ? `(${replacement})` : replacement}${tail}`);
  return [
    `--- a/${file}`,
    `+++ b/${file}`,
    `@@ -${start.line},${before.length} +${start.line},${after.length} @@`,
    ...before.map((line) => `-${line}`),
    ...after.map((line) => `+${line}`),
    "",
  ].join("\n");
}
