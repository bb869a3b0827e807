/** The names that ready workloads put into a run's result and trace, and that other layers must recognize. */

/** The property that no call throws without an excuse. */
export const CALLS_SUCCEED = "calls-succeed";
/** The prefix of an action's row name in `Tested.operations`, which counts the calls of a run by name. */
export const ACTION_ROW = "actions.";
/** The observation that a worker publishes when most of a job is done, so that a kill can be triggered then. */
export const MID_JOB = "job.running";
/** The observation that a participant publishes when an edit is acknowledged, so that a crash can be triggered then. */
export const ACKNOWLEDGED = "edit.acknowledged";
