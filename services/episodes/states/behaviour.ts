/** Summaries of what a request did. They steer the search, and decide no verdict. */
import { updatesOf } from "../../../checkers/states/change.ts";
import { leavesOf } from "../../discovery/accounts.ts";
import { footprintOf, isFiles, isWriting } from "../footprints.ts";
import type { Profile } from "../profile.ts";
import { SYMBOL } from "./rivals.ts";

/** The status, the words of a refusal, and how many rows have changed. */
export function outcomeOf({ sent: { response }, works, change }: Profile): string {
  const words = works || response!.status === null ? [] : response!.text.match(/(?<![\w-])[a-z_]{5,}(?![\w-])/gi);
  const counts = change.changed.map(({ collection, added, removed }) => [
    collection.name,
    added.length,
    removed.length,
  ]);
  return JSON.stringify([response!.status, words, counts]);
}

/** The outcome, and the flags and states that it has stored: a full course may put a student on a waiting list. */
export function behaviourOf(profile: Profile): string {
  const values = profile.change.changed.flatMap(({ added }) => leavesOf(added)).map(({ value }) => String(value));
  return outcomeOf(profile) + [...new Set(values.filter((each) => SYMBOL.test(each)))].join();
}

/** The status, the kinds of statements, and the kinds of changes. Values and the rounds of a loop do not count. */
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

/** The rows that it has updated or deleted, as they were. */
export function overwrittenBy({ change }: Profile): string {
  return JSON.stringify(change.changed.flatMap(({ removed }) => removed));
}

/** Whether another request can come between a check and a write. */
export function isDivisible({ messages, change }: Profile): boolean {
  const statements = messages.map(({ statement }) => statement).filter(({ role }) => role === "data");
  return (
    statements.length > 1 ||
    statements.some(({ isUnknown, wrappable }) => isUnknown || wrappable?.hasQuery === true) ||
    change.changed.some(({ collection }) => isFiles(collection))
  );
}

/** Whether repeating it may reach a limit: it counts, adds rows or entries, or changes a number that is no time. */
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

/** The replies that it got before its first write. */
export function checksOf({ messages }: Profile): string {
  return messages
    .slice(0, Math.max(0, messages.findIndex(isWriting)))
    .map(({ reply }) => reply)
    .join();
}
