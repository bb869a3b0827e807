/** Determines which data a message reads and writes, and whether the order of two messages can matter. */
import type { Collection } from "../../checkers/states/state.ts";
import { mayWrite, type Statement } from "../../servers/kit/statement.ts";
import type { Message } from "./tap.ts";

export function isAmong(places: readonly string[], { name, word = name }: Collection): boolean {
  return places.includes(word.toLowerCase());
}

/**
 * True if the message's statement names this collection. A statement with unknown effects may use more than it names,
 * so this is for reports and not for pruning.
 */
export function uses({ statement }: Message, collection: Collection): boolean {
  const { reads, writes, implied = [] } = statement;
  return isAmong([...reads, ...writes], collection) && !isAmong(implied, collection);
}

/** True if the collection is a directory of files. A program can access files synchronously, without a message. */
export function isFiles({ word }: Collection): boolean {
  return word?.endsWith("/") === true;
}

export function mayRead(messages: readonly Message[], collection: Collection): boolean {
  return (
    isFiles(collection) || messages.some(({ statement }) => statement.isUnknown || isAmong(statement.reads, collection))
  );
}

/** True if the order of two messages may matter. False only if both orders give the same replies and the same data. */
export function conflicts(one: Message, other: Message): boolean {
  if (one.to !== other.to) return false;
  const affects = (x: Statement, y: Statement): boolean =>
    x.isUnknown ||
    [...x.writes, ...(x.locks ? x.reads : [])].some((name) => y.reads.includes(name) || y.writes.includes(name));
  return affects(one.statement, other.statement) || affects(other.statement, one.statement);
}

export function isWriting({ statement }: Message): boolean {
  return mayWrite(statement);
}

/**
 * True if the message stores data, even if the value is unchanged. Renewing a time to live is excluded, because it
 * cannot undo another write.
 */
export function isStoring({ statement, text }: Message): boolean {
  return statement.writes.length > 0 && !/^p?expire/i.test(text);
}

/** Returns a key that is equal for messages that access the same data in the same way. */
export function footprintOf({ to, statement: { role, reads, writes, locks, isUnknown } }: Message): string {
  return JSON.stringify([to, role, reads, writes, locks, isUnknown]);
}
