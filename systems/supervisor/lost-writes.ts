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
 * Returns the tasks that may hold an acknowledged write which `seed`, the task with the most recent log, lacks. `logs`
 * maps the number of each task whose agent has replied to the end of its log, or to null if it has no log.
 */
export function mayHoldMoreThan(
  seed: TaskState,
  { generation, tasks }: Pick<State, "generation" | "tasks">,
  logs: ReadonlyMap<number, LogEnd | null>,
): TaskState[] {
  // No write can be lost if the logs of a majority of the voters were read. To be safe, a task that may or may not be a
  // voter counts only if its log is unread, and so against that majority.
  const read = tasks.filter(({ role, number }) => role === "voter" && logs.get(number));
  const unread = tasks.filter((task) => mayVote(task) && !logs.get(task.number));
  if (seed.generation === generation && read.length > unread.length) return [];
  // If an earlier reseed has already started a cluster from the task `seed`, check only the tasks of later clusters.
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

/** Returns the `LogEnd` of a log. `log` has the position of the snapshot (zeros if none), and then of each entry. */
export function logEndOf(log: readonly LogPosition[], commit: number): LogEnd {
  const ends = log
    .filter(({ term, index }, i) => i === log.length - 1 || (index >= commit && log[i + 1]!.term !== term))
    .map(({ term, index }) => ({ term, index }));
  const last = ends.pop()!;
  return ends.length === 0 ? last : { ...last, earlierTerms: ends };
}
