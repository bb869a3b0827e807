/** Runs several programs in one process. They start together, and a crash of one program ends all of them. */
import type { Host, Program } from "../../sim/host.ts";

type UncaughtHandler = Parameters<Host["onUncaught"]>[0];

export function composePrograms(programs: readonly Program[]): Program {
  return async (host) => {
    const stopHandlers = new Map<number, () => boolean>();
    const uncaughtHandlers = new Map<number, UncaughtHandler>();
    /** The indexes of the programs that are shutting down gracefully. The process exits when the last of them exits. */
    const stopping = new Set<number>();
    host.onStop(() => {
      for (const i of stopHandlers.keys()) stopping.add(i);
      for (const [i, handler] of stopHandlers) if (!handler()) stopping.delete(i);
      return stopping.size > 0;
    });
    // An uncaught error counts as handled only if every program's handler accepts it, because its origin is unknown,
    // and one program must not hide another's error.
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
