/** What the scheduler can conclude about the quorum, although it does not know the outcome of its last changes. */
import { compareLogPositions } from "../etcd/open/offline-backup.ts";
import type { MemberStatus } from "./driver.ts";
import type { TaskState } from "./state.ts";

export function mayVote({ role }: TaskState): boolean {
  return role === "promoting" || role === "voter" || role === "leaving";
}

/**
 * True if confirmed ends leave no majority, whichever changes have taken effect or still will. The best case for the
 * cluster counts every running task that may be a voter, and only those ended tasks that certainly are.
 */
export function isFenced(tasks: readonly TaskState[]): boolean {
  const running = tasks.filter((task) => mayVote(task) && !task.hasEnded);
  const ended = tasks.filter((task) => task.role === "voter" && task.hasEnded);
  return running.length <= ended.length;
}

/** True if every running member has answered, and by its own list of voters none can be elected. */
export function isLostByOwnAccount(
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
