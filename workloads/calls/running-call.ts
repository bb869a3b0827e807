/**
 * Finds the call that awaits the running code, from V8's async stack trace (https://v8.dev/docs/stack-trace-api).
 *
 * The trace follows the promises that wait for the running code, and not those that started it. So it never attributes
 * a heartbeat to a call, even if that call has started the heartbeat, as AsyncLocalStorage would. The trace ends at a
 * plain callback, and at a promise with several listeners, so code behind those belongs to no call.
 */

const FRAME_PREFIX = "logged call ";

/** Returns a promise that settles as `result` does. Code that `result` awaits belongs to the call with this index. */
export function awaitAsCall(index: number, result: PromiseLike<unknown>): Promise<unknown> {
  // A stack frame reveals no values, so the function's name carries the index.
  const name = FRAME_PREFIX + index;
  return { [name]: async (): Promise<unknown> => await result }[name]!();
}

/** Returns the index of the call that awaits the running code, if there is one. It costs a full stack trace. */
export function runningCallIndex(): number | undefined {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = Infinity;
  Error.prepareStackTrace = (_error, sites) =>
    sites.map((site) => site.getFunctionName()).find((name) => name?.startsWith(FRAME_PREFIX)) ?? "";
  const { stack } = new Error();
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return stack ? Number(stack.slice(FRAME_PREFIX.length)) : undefined;
}
