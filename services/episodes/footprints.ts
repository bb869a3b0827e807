/** Which data messages use, and whether their order can matter. */
import type { Collection } from "../../checkers/states/state.ts";
import { mayWrite, type Statement } from "../../servers/kit/statement.ts";
import type { Message } from "./tap.ts";

export function isAmong(places: readonly string[], { name, word = name }: Collection): boolean {
  return places.includes(word.toLowerCase());
}

/** For display: an unknown statement may use more than it names. */
export function uses({ statement }: Message, collection: Collection): boolean {
  const { reads, writes, implied = [] } = statement;
  return isAmong([...reads, ...writes], collection) && !isAmong(implied, collection);
}

/** A program can use its files synchronously, which is no message. */
export function isFiles({ word }: Collection): boolean {
  return word?.endsWith("/") === true;
}

export function mayRead(messages: readonly Message[], collection: Collection): boolean {
  return (
    isFiles(collection) || messages.some(({ statement }) => statement.isUnknown || isAmong(statement.reads, collection))
  );
}

/** False only if both orders give the same replies and the same data. */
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

/** It stores data, even if that is the data which was there. Renewing a time to live cannot undo another write. */
export function isStoring({ statement, text }: Message): boolean {
  return statement.writes.length > 0 && !/^p?expire/i.test(text);
}

/** Equal for messages that use the same data in the same way. */
export function footprintOf({ to, statement: { role, reads, writes, locks, isUnknown } }: Message): string {
  return JSON.stringify([to, role, reads, writes, locks, isUnknown]);
}
