/** Several programs in one process. They start together, and a crash of one ends all. */
import type { Host, Program } from "../../sim/host.ts";

type UncaughtHandler = Parameters<Host["onUncaught"]>[0];

export function composePrograms(programs: readonly Program[]): Program {
  return async (host) => {
    const stopHandlers = new Map<number, () => boolean>();
    const uncaughtHandlers = new Map<number, UncaughtHandler>();
    /** The programs that are shutting down gracefully. The process exits with the last one. */
    const stopping = new Set<number>();
    host.onStop(() => {
      for (const i of stopHandlers.keys()) stopping.add(i);
      for (const [i, handler] of stopHandlers) if (!handler()) stopping.delete(i);
      return stopping.size > 0;
    });
    // An error does not say which program threw it, and one program's handler must not hide another's error.
    host.onUncaught((error, rejected) => programs.every((_, i) => uncaughtHandlers.get(i)?.(error, rejected) === true));
    const hostOf = (i: number): Host => ({
      ...host,
      onStop: (handler) => void stopHandlers.set(i, handler),
      onUncaught: (handler) => void uncaughtHandlers.set(i, handler),
      exit: (reason) => {
        if (!stopping.delete(i) || stopping.size === 0) host.exit(reason);
      },
    });
    await Promise.all(programs.map((program, i) => program(hostOf(i))));
  };
}
