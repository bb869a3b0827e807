/** Looks in a row, a second in all, that must each find a new commit before a log counts as restless. */
const RESTLESS_LOOKS = 20;

/**
 * Says at each look up to where all nodes must have applied: everything that is committed. But a store may commit by
 * itself without a pause (checkpoints of leases), and followers hear of each commit after the leader. Of such a restless
 * log, what was committed at the look before is due.
 */
export function dueIndex(): (commit: number) => number {
  let before = 0;
  let rises = 0;
  return (commit) => {
    rises = commit > before ? rises + 1 : 0;
    const due = rises > RESTLESS_LOOKS ? before : commit;
    before = commit;
    return due;
  };
}
