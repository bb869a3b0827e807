/** The orders that the checker of a plain model tries first. */
import type { Operation, PlainJson } from "../../history.ts";
import type { Hint } from "../guided.ts";
import { walk } from "./data.ts";

/** `given` are the orders that the simulation suggests, the likeliest first. */
export function hintsFor(operations: readonly Operation[], given: readonly Hint[]): Hint[] {
  const byReturn: Hint = (operation) => operation.return;
  const first = given[0] ?? byReturn;
  const answered: Hint = (operation) => (operation.isPending ? Infinity : first(operation));
  let ranks: Map<Operation, number> | undefined;
  const byResults: Hint = (operation) => (ranks ??= ranksByResults(operations, answered)).get(operation)!;
  return [first, byResults, ...given.slice(1), ...(given.length > 0 ? [answered] : [])];
}

/**
 * A queue or log shows the order of two writes only much later, and too late for a search to go back. So this puts a
 * call with a unique argument right before the first result that shows that argument.
 */
function ranksByResults(operations: readonly Operation[], base: Hint): Map<Operation, number> {
  const authors = new Map<PlainJson, Operation | null>();
  for (const operation of operations)
    walk(operation.input, (part) => {
      if (typeof part !== "object") authors.set(part, authors.has(part) ? null : operation);
    });
  const ordered = operations.toSorted((x, y) => base(x) - base(y) || x.id - y.id);
  const shown = new Map<Operation, number>();
  const ranks = new Map<Operation, number>();
  let rank = 0;
  for (const reader of ordered) {
    walk(reader.output, (part) => {
      const author = authors.get(part);
      if (author && author !== reader && author.call < reader.return && !shown.has(author)) shown.set(author, rank++);
    });
    ranks.set(reader, reader.isPending ? Infinity : rank++);
  }
  // A write that no result shows stays behind the one before it, or is left out if it has no answer.
  const writers = new Set(authors.values());
  const latest = new Map<string, number>();
  for (const operation of ordered) {
    const own = shown.get(operation);
    if (own !== undefined) latest.set(operation.f, own + 0.5);
    ranks.set(operation, own ?? Math.max(ranks.get(operation)!, latest.get(operation.f) ?? 0));
    if (own === undefined && operation.isPending && writers.has(operation)) ranks.set(operation, Number.NaN);
  }
  return ranks;
}
