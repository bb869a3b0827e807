/** Checkers know a client by its process number, which changes after an `info`. A diagram knows it by its host. */
import type { TraceRecord } from "../../sim/trace.ts";

/** The host on which each process ran. */
export function clientsOf(trace: readonly TraceRecord[]): ReadonlyMap<number, string> {
  const found = new Map<number, string>();
  for (const { action, host, data } of trace)
    if (action === "client.invoke" && host !== null) found.set(Number(data?.["process"]), host);
  return found;
}

/** Replaces "process 1" by "client c2". In a table, the column keeps its width. */
export function withClientNames(text: string, clients: ReadonlyMap<number, string> | undefined): string {
  return text.replace(/\bprocess (\d+)\b( *)/g, (whole, process: string, gap: string, at: number) => {
    const host = clients?.get(Number(process));
    if (host === undefined) return whole;
    return at === 0 && whole.length >= "process 100 ".length
      ? `client ${host} `.padEnd(whole.length)
      : `client ${host}${gap}`;
  });
}
