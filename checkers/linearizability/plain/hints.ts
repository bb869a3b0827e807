/** Builds the candidate orders of operations that the checker of a plain model tries before an exhaustive search. */
import type { Operation, PlainJson } from "../../history.ts";
import type { Hint } from "../guided.ts";
import { walk } from "./data.ts";

/**
 * Returns the orders to try first when searching for a linearization. `given` are those that the simulation suggests,
 * the likeliest first.
 */
export function hintsFor(operations: readonly Operation[], given: readonly Hint[]): Hint[] {
  const byReturn: Hint = (operation) => operation.return;
  const first = given[0] ?? byReturn;
  const answered: Hint = (operation) => (operation.isPending ? Infinity : first(operation));
  let ranks: Map<Operation, number> | undefined;
  const byResults: Hint = (operation) => (ranks ??= ranksByResults(operations, answered)).get(operation)!;
  return [first, byResults, ...given.slice(1), ...(given.length > 0 ? [answered] : [])];
}

/**
 * Ranks operations so that a call with a unique argument comes right before the first result that contains that
 * argument. This helps with queues and logs, which reveal the order of two writes too late for the search to backtrack.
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
  // A write that appears in no result is ranked after the previous observed write of its function, or is left out if it
  // is pending.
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
