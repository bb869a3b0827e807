/** Classifies each line of an explanation as concerning the violation's keys and values, other keys, or neither. */
import { isDistinctive } from "./carriers.ts";
import type { Focus } from "./focus.ts";
import { groupsOf, hasId, idsOf } from "./ids.ts";
import { groupedBy, isNumber } from "../state/schemas.ts";
import { hasName, type Line } from "../lines/line.ts";

export type Relevance = {
  /**
   * Returns the violation's keys and values that occur in a line. If none does, it returns the system's ids for those
   * values that occur there, such as a transaction id.
   */
  readonly valuesIn: (line: Line) => readonly string[];
  readonly isNamed: (line: Line) => boolean;
  /**
   * True if the line contains a value that the violation is about, or the system's id for that value. The key alone
   * does not count. It is always false for lines that the scenario has written itself.
   */
  readonly isOfValue: (line: Line) => boolean;
  /** True if the line has none of the violation's keys and values, but has other keys or values of the same form. */
  readonly isOfOtherKey: (line: Line) => boolean;
};

const ROUTINE_MIN = 8;

export function relevanceOf(lines: readonly Line[], focus: Focus): Relevance {
  const { values, keys, otherKeys } = focus;
  const ids = values.flatMap((value) => (keys.includes(value) ? [] : idsOf(value, lines, focus)));
  const groups = [...new Set(values.flatMap((value) => groupsOf(value, lines)))].filter(
    (group) => !values.some((value) => hasName(group, value)),
  );
  const ofOtherGroup = patternOf(groups, []);
  const ofValue = new Set<Line>();
  const ofOtherValue = patternOf(
    values,
    otherKeys.map((key) => `"${key}"`),
  );
  const ofOtherKey = patternOf(keys, []);
  const named = new Map<Line, readonly string[]>();
  const others = new Set<Line>();
  for (const line of lines) {
    const among = (names: readonly string[]): string[] => names.filter((name) => hasName(line.data, name));
    const own = among(values);
    const ownIds = ids.filter((id) => hasId(line, id)).map(({ text }) => text);
    // A matching number does not count if the line is about another key.
    if (own.length > 0 && !(own.every(isNumber) && ofOtherKey.test(line.data))) named.set(line, own);
    else if (ofOtherKey.test(line.data) || isOfOtherWrite(line, focus)) others.add(line);
    else if (ownIds.length > 0) named.set(line, ownIds);
    else if (ofOtherValue.test(line.data)) others.add(line);
    else if (among(groups).length > 0) named.set(line, among(groups));
    else if (ofOtherGroup.test(line.data)) others.add(line);
    if (
      named.has(line) &&
      line.sort !== "sentence" &&
      (ownIds.length > 0 || own.some((value) => !keys.includes(value)))
    )
      ofValue.add(line);
  }
  return {
    valuesIn: (line) => named.get(line) ?? [],
    isNamed: (line) => named.has(line),
    isOfValue: (line) => ofValue.has(line),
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

/** True if the line has values that operations wrote, and all of them belong to other keys than the violation's. */
export function isOfOtherWrite({ data }: Line, { written, keys }: Focus): boolean {
  // A short number may be a term or an index that only happens to equal a written value.
  const writes = (data.match(/[\w.-]+/g) ?? []).filter(isDistinctive).flatMap((word) => written.get(word) ?? []);
  const isOther = (own: readonly string[]): boolean => own.length > 0 && !own.some((key) => keys.includes(key));
  return keys.length > 0 && writes.length > 0 && writes.every((each) => isOther(each.keys));
}

/** Returns a pattern that matches `names` with their numbers replaced by any number, and `words` literally. */
function patternOf(names: readonly string[], words: readonly string[]): RegExp {
  const escaped = (text: string): string => text.replace(/\W/g, "\\$&");
  const forms = names
    .filter((name) => /\d/.test(name) && !isNumber(name))
    .map((name) => escaped(name).replace(/\d+/g, "\\d+"));
  return new RegExp(`(?<!\\w)(?:${[...forms, ...words.map(escaped)].join("|") || "(?!)"})(?!\\w)`);
}
