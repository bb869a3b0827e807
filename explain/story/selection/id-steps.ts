/** Selects steps by the ids that the system gives to the values of a violation (../focus/ids.ts). */
import type { Focus } from "../focus/focus.ts";
import { hasId, idsOf } from "../focus/ids.ts";
import { hasName, type Line } from "../lines/line.ts";
import { groupedBy } from "../state/schemas.ts";

const LATER_MAX = 3;
const REVERSALS_MAX = 2;

/**
 * Returns the first steps after the violation that contain a missing value, or the system's id for that value. There is
 * one step of each kind. They show whether the value was only late, or lost.
 */
export function laterLines(value: string, all: readonly Line[], focus: Focus): Line[] {
  const [id] = idsOf(value, all, focus);
  const later = all.filter(
    (line) => line.at > focus.until && (hasName(line.data, value) || (id !== undefined && hasId(line, id))),
  );
  return [...groupedBy(later, ({ shape }) => shape).values()].slice(0, LATER_MAX).map(([first]) => first!);
}

/**
 * Returns pairs of messages in which one host gives opposite answers about the system's id for `value`, such as two
 * different votes on one transaction. Only the first few pairs are returned.
 */
export function reversalLines(value: string, before: readonly Line[], focus: Focus): Line[] {
  const [id] = idsOf(value, before, focus);
  const flagsOf = ({ data }: Line): string => `${data.match(/\b(?:true|false)\b/g)}`;
  const messages = before.filter((line) => id !== undefined && line.message && hasId(line, id));
  const kinds = groupedBy(
    messages,
    ({ host, message }) => `${host} ${message!.shape.replace(/ ?\b(true|false)\b/g, "")}`,
  );
  return [...kinds.values()]
    .flatMap(([first, ...rest]) => {
      const second = rest.find((line) => flagsOf(line) !== flagsOf(first!));
      return second === undefined ? [] : [[first!, second]];
    })
    .slice(0, REVERSALS_MAX)
    .flat();
}
