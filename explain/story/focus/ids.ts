/**
 * Finds the ids that a system gives to the values of a violation, such as a transaction id, a slot or a log position.
 * Later messages often carry only such an id.
 */
import { hasName, type Line } from "../lines/line.ts";
import { isNumber } from "../state/schemas.ts";
import type { Focus } from "./focus.ts";

/**
 * An id that the system has given to a value, such as a log position. `from` is the trace position of the first line
 * that has both the id and the value.
 */
export type Id = { readonly text: string; readonly from: number };

const IDS_MAX = 3;
const POSITION = /^"\w*(?:slot|index|pos|seq|offset|lsn|instance|version|rev|id\b)/i;
/** Maximum length of a stored record that `groupsOf` reads. A longer record, such as a snapshot, covers many keys. */
const RECORD_MAX = 300;
/** The ids of a value are taken from at most this many of the first lines that contain the value. */
const CARRIERS_MAX = 12;
/**
 * A candidate id is discarded if it appears with the values of more than this many other operations. Such a field, like
 * a Raft term, does not identify one operation.
 */
const SHARERS_MAX = 2;
/**
 * Maximum length of a message that is not JSON, for ids to be taken from it. A longer message usually covers many
 * operations.
 */
const PLAIN_MAX = 120;
/** Matches a brace, or a JSON field whose value is a number, a word with a digit, or a pair such as a ballot. */
const TOKEN = /"\w+":(?:\d+(?![\d.])|"[\w.:@/-]*\d[\w.:@/-]*"|\[\d+,"?\w+"?\]|\{"\w+":\d+,"\w+":"?\w+"?\})|[{}]/g;

/** Returns the ids of `value`, starting with those that are nearest to it in its messages and records. */
export function idsOf(value: string, lines: readonly Line[], { written, keys, otherKeys, until }: Focus): Id[] {
  const steps = lines.filter(({ sort }) => sort !== "operation" && sort !== "connection" && sort !== "sentence");
  const names = new Set([
    value,
    ...keys,
    ...keys.flatMap((key) => groupsOf(key, lines)),
    ...otherKeys,
    ...written.keys(),
    ...lines.map(({ host }) => host),
  ]);
  const found = new Map<string, Id & { readonly depth: number }>();
  // A read after the violation may return the value next to its own id, which is no id of the value.
  const carriers = steps.filter(({ at, data }) => at <= until && hasName(data, value));
  for (const { data, at } of carriers.slice(0, CARRIERS_MAX))
    for (const [depth, fields] of fieldsAround(value, data.replaceAll('\\"', '"')).entries())
      for (const field of fields) {
        const word = /^(?:"\w+":)?"?([^"]*)"?$/.exec(field)?.[1] ?? field;
        // Match a number only together with its field's name, as in `"slot":3`. Match any other id by itself, because
        // it may recur in another field.
        const text = isNumber(word) || /^[[{]/.test(word) ? field : word;
        const isKnown = word === value || hasName(field, value) || names.has(text) || found.has(text);
        if (!isKnown) found.set(text, { text, from: at, depth });
      }
  const own = written.get(value)?.call;
  const isSpecific = (id: Id): boolean => {
    const users = steps.filter((line) => hasId(line, id));
    // Judge the id by the lines that have it but lack the value. Only they add steps to the explanation, and a line
    // with the value may be a batch that also has the values of other calls.
    const others = users.filter(({ data }) => !hasName(data, value));
    const words = new Set(others.flatMap(({ data }) => data.match(/[\w.-]+/g) ?? []));
    const sharers = new Set([...words].flatMap((word) => written.get(word)?.call ?? []).filter((call) => call !== own));
    return others.length > 0 && sharers.size <= SHARERS_MAX && 2 * others.length <= steps.length;
  };
  const nearest = [...found.values()].sort((x, y) => x.depth - y.depth).slice(0, 4 * IDS_MAX);
  const ids = nearest.filter(isSpecific);
  // Keep the ids from the innermost JSON object around the value, and any position in a log. The fields of outer
  // objects mostly describe a batch or its sender.
  return ids.filter(({ text, depth }) => depth === ids[0]!.depth || POSITION.test(text)).slice(0, IDS_MAX);
}

/**
 * Returns the JSON fields that all stored records of the key `name` have in common, such as the key's shard. These
 * fields identify steps that affect the key without naming it, such as dropping that shard.
 */
export function groupsOf(name: string, lines: readonly Line[]): readonly string[] {
  const records = lines.filter(
    ({ sort, changes, data }) => sort === "stored" && changes && data.length < RECORD_MAX && hasName(data, name),
  );
  const fields = records[0]?.data.match(TOKEN)?.filter((token) => token.length > 1) ?? [];
  return fields.filter((field) => records.every(({ data }) => hasName(data, field)));
}

export function hasId({ at, data }: Line, { text, from }: Id): boolean {
  return at >= from && hasName(text.includes('"') ? data.replaceAll('\\"', '"') : data, text);
}

/**
 * Returns the fields of each JSON object that encloses the first occurrence of `value`, innermost object first. In a
 * short text without JSON, it returns the words that have a digit.
 */
function fieldsAround(value: string, text: string): string[][] {
  if (!text.includes('":'))
    return text.length > PLAIN_MAX ? [] : [text.match(/[\w.=-]*\d[\w.-]*/g)?.filter(isWord) ?? []];
  const place = text.search(new RegExp(`(?<![\\w.])${value.replace(/\W/g, "\\$&")}(?!\\w)`));
  const open: { readonly from: number; readonly fields: string[] }[] = [];
  const around: string[][] = [];
  for (const { 0: token, index } of text.matchAll(TOKEN))
    if (token === "{") open.push({ from: index, fields: [] });
    else if (token !== "}") open.at(-1)?.fields.push(token);
    else {
      const object = open.pop();
      if (object !== undefined && object.from < place && place < index) around.push(object.fields);
    }
  return around;
}

/** True unless `word` is a number of up to three digits, which can mean anything in a text without field names. */
function isWord(word: string): boolean {
  return !/^\d{1,3}\.?$/.test(word);
}
