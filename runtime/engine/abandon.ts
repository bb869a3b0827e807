/**
 * Aborts a simulation event that would never end. A loop may catch any error, and no error stops a chain of promise
 * reactions, so V8 is told to terminate the execution, as a debugger does. That unwinds the whole stack without running
 * `finally` blocks, and empties the microtask queue. The barrier (barrier.ts) then continues with its next immediate.
 */
import { Session } from "node:inspector";
import { runningImmediate } from "./barrier.ts";
import { eventHooks } from "./event-hooks.ts";
import { runAs } from "../guards/kit.ts";
import type { NodeParts } from "./scopes.ts";

/** The index of the number of pending immediates in Node's `immediateInfo` array (src/env.h, ImmediateInfo). */
const COUNT = 0;

export function abandonEvent(parts: NodeParts): void {
  const session = runAs(null, () => new Session());
  runAs(null, () => session.connect());
  eventHooks().afterRun.push(() => session.disconnect());
  prepareToAbandon(parts);
  session.post("Runtime.terminateExecution");
}

/**
 * Adjusts Node's internal state so that it survives a termination of the running code. The caller must trigger that
 * termination immediately afterwards.
 */
export function prepareToAbandon({ internalBinding, requireBuiltin }: NodeParts): void {
  const { immediateInfo } = internalBinding("timers");
  // Node aborts if its stack of asynchronous resources is not unwound.
  requireBuiltin("internal/async_hooks")["clearAsyncIdStack"]();
  // After the termination, Node resumes at the immediate that did not return, so that immediate must look unstarted.
  const running = runningImmediate();
  if (running !== null && running.onReturn === null) {
    Object.assign(running.immediate, { _destroyed: false, _onImmediate: () => {} });
    immediateInfo[COUNT]++;
    // If only a microtask is terminated, the immediate may still return normally. Undo the change in that case.
    running.onReturn = () => {
      Object.assign(running.immediate, { _destroyed: true });
      immediateInfo[COUNT]--;
    };
  }
}
