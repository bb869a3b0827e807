/**
 * Leaves an event that would never end. A loop may catch any error, and no error stops a chain of promise
 * reactions, so V8 is asked to terminate the execution, as a debugger does. That unwinds the whole stack without running
 * `finally` blocks, and empties the microtask queue. The barrier then goes on with its next immediate.
 */
import { Session } from "node:inspector";
import { runningImmediate } from "./barrier.ts";
import { eventHooks } from "./event-hooks.ts";
import { runAs } from "../guards/kit.ts";
import type { NodeParts } from "./scopes.ts";

/** Where Node counts the immediates that wait (src/env.h, ImmediateInfo). */
const COUNT = 0;

export function abandonEvent(parts: NodeParts): void {
  const session = new Session();
  runAs(null, () => session.connect());
  eventHooks().afterRun.push(() => session.disconnect());
  prepareToAbandon(parts);
  session.post("Runtime.terminateExecution");
}

/** The termination must follow at once. */
export function prepareToAbandon({ internalBinding, requireBuiltin }: NodeParts): void {
  const { immediateInfo } = internalBinding("timers");
  // Node aborts if its stack of asynchronous resources is not unwound.
  requireBuiltin("internal/async_hooks")["clearAsyncIdStack"]();
  // Node starts again at the immediate that did not return, which must therefore look as if it had not begun.
  const running = runningImmediate();
  if (running !== null && running.onReturn === null) {
    Object.assign(running.immediate, { _destroyed: false, _onImmediate: () => {} });
    immediateInfo[COUNT]++;
    // The termination of a microtask ends with its queue, and the immediate may return after all.
    running.onReturn = () => {
      Object.assign(running.immediate, { _destroyed: true });
      immediateInfo[COUNT]--;
    };
  }
}
