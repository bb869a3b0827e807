/**
 * Number of consecutive polls (one second in all) that must each find a higher commit index before a log counts as
 * continuously growing.
 */
const GROWING_POLLS = 20;

/**
 * Returns a function that is called with the commit index at each poll, and returns the index that all nodes must have
 * applied. Normally that is the commit index itself.
 *
 * A store may commit continuously without clients (checkpoints of leases, for example), and followers learn of each
 * commit after the leader. For such a log, the function returns the commit index of the previous poll.
 */
export function dueIndex(): (commit: number) => number {
  let before = 0;
  let rises = 0;
  return (commit) => {
    rises = commit > before ? rises + 1 : 0;
    const due = rises > GROWING_POLLS ? before : commit;
    before = commit;
    return due;
  };
}
