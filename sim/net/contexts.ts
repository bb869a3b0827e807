/**
 * Runs the handlers of a connection in the async context (AsyncLocalStorage) in which they were created, as Node does
 * for a socket's listeners.
 */
import type { Connection, ConnectionHandlers } from "../host.ts";
import type { Kernel } from "../kernel.ts";

type MakeHandlers = (connection: Connection) => ConnectionHandlers;
type Run = (call: () => void | Promise<void>) => void | Promise<void>;

const runPlainly: Run = (call) => call();

/**
 * Wraps `make` so that it runs in the current async context, and the handlers that it returns run in the context that
 * is current when it finishes. Nothing is bound while no async context is in use.
 */
export function keepingContexts(kernel: Kernel, make: MakeHandlers): MakeHandlers {
  return kernel.bindContext((connection: Connection): ConnectionHandlers => {
    const handlers = make(connection);
    const run = kernel.bindContext(runPlainly);
    return run === runPlainly ? handlers : bound(handlers, run);
  });
}

function bound(handlers: ConnectionHandlers, run: Run): ConnectionHandlers {
  return {
    onData: (bytes) => run(() => handlers.onData(bytes)),
    onDrain: () => run(() => handlers.onDrain?.()),
    onEnd: () => run(() => handlers.onEnd?.()),
    onClose: (error) => run(() => handlers.onClose?.(error)),
    ...(handlers.sync === undefined ? {} : { sync: handlers.sync }),
  };
}
