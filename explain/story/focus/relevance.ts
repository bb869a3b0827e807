/** Classifies each line of an explanation as concerning the violation's keys and values, other keys, or neither. */
import type { Focus } from "./focus.ts";
import { groupedBy, isNumber } from "../state/schemas.ts";
import { hasName, type Line } from "../lines/line.ts";

export type Relevance = {
  /** Returns the violation's keys and values that occur in a line, or else the ids under which they are stored. */
  readonly valuesIn: (line: Line) => readonly string[];
  readonly isNamed: (line: Line) => boolean;
  /** True if the line has none of the violation's keys and values, but has other keys or values of the same form. */
  readonly isOfOtherKey: (line: Line) => boolean;
};

/** Matches a JSON field whose value is a number or an id. */
const FIELD = /"\w+":(?:\d+|"[\w-]*\d[\w-]*")/g;
/**
 * Maximum length of a stored record from which ids are taken. A longer record, such as a snapshot, covers many keys.
 */
const RECORD_MAX = 300;
const ROUTINE_MIN = 8;

export function relevanceOf(lines: readonly Line[], { values, keys, otherKeys }: Focus): Relevance {
  const ids = [...new Set(values.flatMap((value) => idsOf(value, lines)))].filter(
    (id) => !values.some((value) => hasName(id, value)),
  );
  const ofOtherValue = patternOf(
    values,
    otherKeys.map((key) => `"${key}"`),
  );
  const ofOtherKey = patternOf(keys, []);
  const ofOtherId = patternOf(ids, []);
  const named = new Map<Line, readonly string[]>();
  const others = new Set<Line>();
  for (const line of lines) {
    const among = (names: readonly string[]): string[] => names.filter((name) => hasName(line.data, name));
    const own = among(values);
    // A matching number does not count if the line is about another key.
    if (own.length > 0 && !(own.every(isNumber) && ofOtherKey.test(line.data))) named.set(line, own);
    else if (ofOtherValue.test(line.data)) others.add(line);
    else if (among(ids).length > 0) named.set(line, among(ids));
    else if (ofOtherId.test(line.data)) others.add(line);
  }
  return {
    valuesIn: (line) => named.get(line) ?? [],
    isNamed: (line) => named.has(line),
    isOfOtherKey: (line) => others.has(line),
  };
}

/** Returns the lines without the periodic messages and observations that follow the last relevant change. */
export function withoutIdling(lines: readonly Line[], focus: Focus, isKept: (line: Line) => boolean): Line[] {
  const { isNamed } = relevanceOf(lines, focus);
  const unnamed = lines.filter((line) => /message|observation/.test(line.sort) && !isNamed(line));
  const routines = groupedBy(unnamed, ({ host, peers, shape }) => `${host} ${peers} ${shape}`);
  // With a timer for each connection, a heartbeat has uneven intervals, but always the same contents.
  const copies = groupedBy(unnamed, ({ host, data }) => `${host} ${data}`);
  const heartbeats = [...copies.values()].filter((own) => own.length >= ROUTINE_MIN).map((own) => own.slice(1));
  const periodic = new Set([...[...routines.values()].filter(isPeriodic), ...heartbeats].flat());
  const last = lines.findLast(
    (line) => line.sort === "fault" || line.loses || (line.changes && (isKept(line) || !periodic.has(line))),
  );
  return lines.filter((line) => line.at < (last?.at ?? 0) || isKept(line) || !periodic.has(line));
}

/** True if the lines occur at regular times: the middle half of their sorted intervals are about equal. */
function isPeriodic(lines: readonly Line[]): boolean {
  const gaps = lines.slice(1).map(({ timeUs }, i) => timeUs - lines[i]!.timeUs);
  gaps.sort((x, y) => x - y);
  return lines.length >= ROUTINE_MIN && gaps[(3 * gaps.length) >> 2]! < 1.5 * gaps[gaps.length >> 2]!;
}

/**
 * Returns the fields shared by every stored record of `value`, such as its shard. They identify steps that name no key,
 * such as dropping that shard.
 */
function idsOf(value: string, lines: readonly Line[]): readonly string[] {
  const records = lines.filter(
    ({ sort, changes, data }) => sort === "stored" && changes && data.length < RECORD_MAX && hasName(data, value),
  );
  return records[0]?.data.match(FIELD)?.filter((field) => records.every(({ data }) => hasName(data, field))) ?? [];
}

/** Returns a pattern that matches `names` with their numbers replaced by any number, and `words` literally. */
function patternOf(names: readonly string[], words: readonly string[]): RegExp {
  const escaped = (text: string): string => text.replace(/\W/g, "\\$&");
  const forms = names
    .filter((name) => /\d/.test(name) && !isNumber(name))
    .map((name) => escaped(name).replace(/\d+/g, "\\d+"));
  return new RegExp(`(?<!\\w)(?:${[...forms, ...words.map(escaped)].join("|") || "(?!)"})(?!\\w)`);
}
