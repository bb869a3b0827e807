/** Summarizes what a request did. The summaries only steer the search for conflicting states, and decide no verdict. */
import { updatesOf } from "../../../checkers/states/change.ts";
import { leavesOf } from "../../discovery/accounts.ts";
import { footprintOf, isFiles, isWriting } from "../footprints.ts";
import type { Profile } from "../profile.ts";
import { SYMBOL } from "./rivals.ts";

/** Returns a key for a request's outcome: its status, the words of any refusal, and how many rows it changed. */
export function outcomeOf({ sent: { response }, works, change }: Profile): string {
  const words = works || response!.status === null ? [] : response!.text.match(/(?<![\w-])[a-z_]{5,}(?![\w-])/gi);
  const counts = change.changed.map(({ collection, added, removed }) => [
    collection.name,
    added.length,
    removed.length,
  ]);
  return JSON.stringify([response!.status, words, counts]);
}

/**
 * Returns a key for a request's outcome and the flags and enum values that it stored. These can differ with equal
 * outcomes, as when a full course puts a student on a waiting list.
 */
export function behaviourOf(profile: Profile): string {
  const values = profile.change.changed.flatMap(({ added }) => leavesOf(added)).map(({ value }) => String(value));
  return outcomeOf(profile) + [...new Set(values.filter((each) => SYMBOL.test(each)))].join();
}

/**
 * Returns a key for the code path that a request took: its status, kinds of statements, and kinds of changes. Values
 * and the number of loop iterations are ignored.
 */
export function codePathOf({ status, messages, change }: Profile): string {
  const statements = messages
    .filter(({ statement }) => statement.role === "data")
    .map((each) => `${/^\w*/.exec(each.text)} ${footprintOf(each)} ${each.statement.names}`);
  const changes = change.changed.map(({ collection, added, removed }) => [
    collection.name,
    Math.sign(added.length - removed.length),
  ]);
  return JSON.stringify([status, [...new Set(statements)].sort((x, y) => (x < y ? -1 : 1)), changes]);
}

/** Returns a key for the previous contents of the rows that a request updated or deleted. */
export function overwrittenBy({ change }: Profile): string {
  return JSON.stringify(change.changed.flatMap(({ removed }) => removed));
}

/** True if the request is not atomic, so that another request could run between its check and its write. */
export function isDivisible({ messages, change }: Profile): boolean {
  const statements = messages.map(({ statement }) => statement).filter(({ role }) => role === "data");
  return (
    statements.length > 1 ||
    statements.some(({ isUnknown, wrappable }) => isUnknown || wrappable?.hasQuery === true) ||
    change.changed.some(({ collection }) => isFiles(collection))
  );
}

/**
 * True if repeating the request may reach a limit: it counts rows, adds rows or entries, or changes a number that is
 * not a timestamp.
 */
export function accumulates({ change, messages }: Profile): boolean {
  const numbersIn = (row: Parameters<typeof leavesOf>[0]): string =>
    leavesOf(row)
      .map(({ value }) => /^-?\d{1,9}(?:\.\d+)?$/.exec(String(value))?.[0])
      .join();
  return (
    messages.some(({ statement, text }) => statement.names?.includes("count") ?? /^(?:count|aggregate)/.test(text)) ||
    change.changed.some(
      (each) =>
        each.added.length > each.removed.length ||
        updatesOf(each).some(([was, is]) => numbersIn(was) !== numbersIn(is)),
    )
  );
}

/** Returns a key for the replies that a request got to its queries before its first write. */
export function checksOf({ messages }: Profile): string {
  return messages
    .slice(0, Math.max(0, messages.findIndex(isWriting)))
    .map(({ reply }) => reply)
    .join();
}
