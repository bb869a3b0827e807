/** Makes SIGINT and SIGTERM abort `controller` instead of ending the process. Returns a function that undoes this. */
export function abortOnSignals(controller: AbortController): () => void {
  const abort = (): void => controller.abort();
  process.once("SIGINT", abort).once("SIGTERM", abort);
  return () => void process.off("SIGINT", abort).off("SIGTERM", abort);
}
