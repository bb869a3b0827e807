/** What the scheduler can conclude about the quorum, although it does not know the outcome of its last changes. */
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

/** True if every running member says that most of its voters are tasks that have ended. This settles a change in doubt. */
export function isLostByOwnAccount(
  tasks: readonly TaskState[],
  statuses: ReadonlyMap<number, MemberStatus | null>,
): boolean {
  const running = tasks.filter((task) => mayVote(task) && !task.hasEnded);
  return running.every(({ number }) => {
    const voters = statuses.get(number)?.voters ?? [];
    const ended = tasks.filter((task) => mayVote(task) && task.hasEnded && voters.includes(task.id ?? ""));
    return ended.length > 0 && 2 * ended.length >= voters.length;
  });
}
