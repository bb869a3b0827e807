/**
 * Decides whether the cluster has certainly lost its quorum, even if the outcome of recent membership changes is
 * unknown.
 */
import { compareLogPositions } from "../etcd/open/offline-backup.ts";
import type { MemberStatus } from "./driver.ts";
import type { TaskState } from "./state.ts";

export function mayVote({ role }: TaskState): boolean {
  return role === "promoting" || role === "voter" || role === "leaving";
}

/**
 * True if so many tasks are confirmed to have ended that no majority is left, whichever membership changes take effect.
 * It assumes the best case for the cluster: every running task that may be a voter is one, and an ended task counts as
 * a voter only if that is certain.
 */
export function isFenced(tasks: readonly TaskState[]): boolean {
  const running = tasks.filter((task) => mayVote(task) && !task.hasEnded);
  const ended = tasks.filter((task) => task.role === "voter" && task.hasEnded);
  return running.length <= ended.length;
}

/**
 * True if every running member that may vote has reported its status, and none could win an election under its own list
 * of voters.
 */
export function hasNoElectableMember(
  tasks: readonly TaskState[],
  statuses: ReadonlyMap<number, MemberStatus | null>,
): boolean {
  const running = tasks
    .filter((task) => mayVote(task) && !task.hasEnded)
    .map(({ number, id }) => ({ id, voters: statuses.get(number)?.voters, position: statuses.get(number)?.position }));
  return running.every(({ id, voters, position }) => {
    if (id === null || voters === undefined || voters === null) return false;
    const supporters = running.filter(
      (other) =>
        voters.includes(other.id ?? "") &&
        !(position && other.position && compareLogPositions(other.position, position) > 0),
    );
    return !voters.includes(id) || 2 * supporters.length <= voters.length;
  });
}
