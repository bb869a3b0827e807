/**
 * Translates the process numbers in checkers' output to the names of client hosts. A client's process number changes
 * after each `info` outcome, but its host does not.
 */
import { contextOf } from "../resolve.ts";
import type { RunResult } from "../result.ts";
import type { Scenario } from "../scenario.ts";
import type { Settings } from "../settings.ts";
import type { TraceRecord } from "../../sim/trace.ts";

/** Looks up the name of the client host for a history's process number. */
export type ClientNames = Pick<ReadonlyMap<number, string>, "get">;

/** Maps each process number of the history to the client host that ran it, according to the trace. */
export function clientsOf(trace: readonly TraceRecord[]): ReadonlyMap<number, string> {
  const found = new Map<number, string>();
  for (const { action, host, data } of trace)
    if (action === "client.invoke" && host !== null) found.set(Number(data?.["process"]), host);
  return found;
}

/**
 * Maps process numbers to client hosts without a trace. A client's process numbers differ by multiples of the number of
 * clients (run/clients/workload.ts).
 */
export function clientsIn(
  { nodeNames, nodesAreClients }: Pick<Scenario, "nodeNames" | "nodesAreClients">,
  { input }: { readonly input?: Pick<RunResult["input"], "settings"> },
): ClientNames {
  if (input === undefined) return new Map();
  const naming = nodesAreClients === true ? { nodesAreClients, ...(nodeNames && { nodeNames }) } : {};
  const { clients } = contextOf(input.settings as Settings, naming);
  return { get: (process) => clients[process % clients.length] };
}

/**
 * Replaces process numbers by client names, such as "process 1" by "client c2", also in lists of processes. A padded
 * table column keeps its width.
 */
export function withClientNames(text: string, clients: ClientNames | undefined): string {
  const nameOf = (process: string): string | undefined => clients?.get(Number(process));
  return text
    .replace(/\bprocess (\d+)\b( *)/g, (whole, process: string, gap: string, at: number) => {
      const host = nameOf(process);
      if (host === undefined) return whole;
      return at === 0 && whole.length >= "process 100 ".length
        ? `client ${host} `.padEnd(whole.length)
        : `client ${host}${gap}`;
    })
    .replace(/\bprocesses (\d+(?:(?:, | and )\d+)*)\b/g, (whole, list: string) =>
      list.match(/\d+/g)!.every(nameOf) ? `clients ${list.replace(/\d+/g, (each) => nameOf(each)!)}` : whole,
    );
}
