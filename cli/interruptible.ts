/**
 * Runs `work` with the SIGINT and SIGTERM listeners removed, so that these signals end the process directly. Use it for
 * work that may block the thread forever, such as a looping program under test, when a listener would never be called.
 */
export async function interruptible<T>(work: () => Promise<T>): Promise<T> {
  const held = (["SIGINT", "SIGTERM"] as const).map((signal) => ({ signal, listeners: process.listeners(signal) }));
  for (const { signal } of held) process.removeAllListeners(signal);
  try {
    return await work();
  } finally {
    for (const { signal, listeners } of held) for (const listener of listeners) process.on(signal, listener);
  }
}
