/**
 * Runs `work` with the SIGINT and SIGTERM listeners removed, so that these signals end the process directly. Use it for
 * work that may block the thread forever, such as a looping program under test, when a listener would never be called.
 */
export async function interruptible<T>(work: () => Promise<T>): Promise<T> {
  const restore = suspendSignalListeners();
  try {
    return await work();
  } finally {
    restore();
  }
}

/** Removes the SIGINT and SIGTERM listeners, and returns a function that puts them back. */
export function suspendSignalListeners(): () => void {
  const held = (["SIGINT", "SIGTERM"] as const).map((signal) => ({ signal, listeners: process.rawListeners(signal) }));
  for (const { signal } of held) process.removeAllListeners(signal);
  return () => {
    for (const { signal, listeners } of held)
      for (const listener of listeners) process.on(signal, listener as () => void);
  };
}
