/** The names of the properties which state that a system keeps serving its clients. */
import { CRASH_LOOP_PROPERTY } from "../stuck/crash-loops.ts";

/** The properties of progress that every scenario can have. */
export const PROGRESS: readonly string[] = ["liveness", "final-reads", CRASH_LOOP_PROPERTY];
export const CALLS_RETURN = "calls-return";
export const WRITES_ANSWER = "writes-answer";
