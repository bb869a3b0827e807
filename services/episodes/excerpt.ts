/** Shortens the log of a long request to the messages that show its race or its crash. */
import type { Tap } from "./tap.ts";

const STEPS_MAX = 24;
/**
 * When the log is shortened, a write's distance to the nearest key event is divided by this, so that writes are kept in
 * preference to reads.
 */
const WRITE_WEIGHT = 6;

/**
 * Shortens a long log to the entries nearest to its key events: remarks, errors, and switches between requests A and B.
 */
export function aroundKeyEvents(log: Tap["log"]): Tap["log"] {
  if (log.length <= STEPS_MAX) return log;
  const turns = [...log.keys()].filter((i) => {
    const each = log[i]!;
    const before = log[i - 1];
    // A remark at the very end only counts the omitted messages, so it is not a key event.
    if (typeof each === "string") return i < log.length - 1;
    return each.error !== undefined || (typeof before === "object" && before.who !== each.who);
  });
  const ranks = log.map((each, i) => {
    if (typeof each === "string" || each.error !== undefined) return 0;
    const distance = Math.min(log.length, ...turns.slice(0, STEPS_MAX).map((turn) => Math.abs(i + 0.5 - turn)));
    return distance / (each.statement.writes.length > 0 ? WRITE_WEIGHT : 1);
  });
  const kept = [...log.keys()].sort((x, y) => ranks[x]! - ranks[y]!).slice(0, STEPS_MAX);
  return [...kept.sort((x, y) => x - y), log.length].flatMap((at, i) => {
    const skipped = log.slice((kept[i - 1] ?? -1) + 1, at);
    return [...(skipped.length > 1 ? [`${skipped.length} more messages`] : skipped), ...log.slice(at, at + 1)];
  });
}
