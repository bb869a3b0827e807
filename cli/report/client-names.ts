/** Checkers know a client by its process number, which changes after an `info`. Everything printed names its host. */
import { contextOf } from "../../run/resolve.ts";
import type { RunResult } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Settings } from "../../run/settings.ts";
import type { TraceRecord } from "../../sim/trace.ts";

/** The host of a process. */
export type ClientNames = Pick<ReadonlyMap<number, string>, "get">;

/** The host on which each process ran. */
export function clientsOf(trace: readonly TraceRecord[]): ReadonlyMap<number, string> {
  const found = new Map<number, string>();
  for (const { action, host, data } of trace)
    if (action === "client.invoke" && host !== null) found.set(Number(data?.["process"]), host);
  return found;
}

/** The same without a trace: the numbers of a client's processes differ by the number of clients (run/clients/workload.ts). */
export function clientsIn(
  { nodeNames, nodesAreClients }: Pick<Scenario, "nodeNames" | "nodesAreClients">,
  { input }: { readonly input?: Pick<RunResult["input"], "settings"> },
): ClientNames {
  if (input === undefined) return new Map();
  const naming = nodesAreClients === true ? { nodesAreClients, ...(nodeNames && { nodeNames }) } : {};
  const { clients } = contextOf(input.settings as Settings, naming);
  return { get: (process) => clients[process % clients.length] };
}

/** Replaces "process 1" by "client c2", also in a list. In a table, the column keeps its width. */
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
