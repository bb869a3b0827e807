/**
 * Decides whether a reseed could lose an acknowledged write that a surviving disk still holds.
 *
 * The most recent of a majority of logs has every committed entry, as in a Raft election. Among fewer logs it may not.
 * A log that ends in an earlier term can hold an entry that a later, lost leader has committed (figure 8 of the Raft
 * paper). The surviving disks then look the same as if that entry had never been committed, so no choice is safe.
 */
import type { LogEnd, LogPosition } from "./driver.ts";
import { mayVote } from "./quorum.ts";
import type { State, TaskState } from "./state.ts";

/**
 * Returns the tasks that may hold an acknowledged write which `seed` lacks. `seed` has the most recent of `logs`, which
 * has an entry for each task whose agent has replied: the end of its log, or null if it has none.
 */
export function mayHoldMoreThan(
  seed: TaskState,
  { generation, tasks }: Pick<State, "generation" | "tasks">,
  logs: ReadonlyMap<number, LogEnd | null>,
): TaskState[] {
  // Count the worst outcome of the membership changes that are in doubt.
  const read = tasks.filter(({ role, number }) => role === "voter" && logs.get(number));
  const unread = tasks.filter((task) => mayVote(task) && !logs.get(task.number));
  if (seed.generation === generation && read.length > unread.length) return [];
  // If an earlier reseed chose the same data, its own cluster has already been considered.
  const wasChosen = tasks.some(({ source }) => source === seed.number);
  return tasks.filter((task) => {
    if (task.role === "discarded" || task.generation < seed.generation + Number(wasChosen)) return false;
    const log = logs.get(task.number);
    return log === undefined || (log !== null && !covers(logs.get(seed.number)!, log));
  });
}

/**
 * True if `log` has every committed entry of the less recent log that ends at `other`: it contains that log's last
 * entry, or has a committed entry of a later term.
 */
function covers(log: LogEnd, other: LogPosition): boolean {
  const ends = [...(log.earlierTerms ?? []), log];
  return other.term < ends[0]!.term || ends.some(({ term, index }) => term === other.term && index >= other.index);
}

/** Describes the end of a log. `log` is the position of its snapshot, or term and index 0, and then of each entry. */
export function logEndOf(log: readonly LogPosition[], commit: number): LogEnd {
  const ends = log
    .filter(({ term, index }, i) => i === log.length - 1 || (index >= commit && log[i + 1]!.term !== term))
    .map(({ term, index }) => ({ term, index }));
  const last = ends.pop()!;
  return ends.length === 0 ? last : { ...last, earlierTerms: ends };
}
