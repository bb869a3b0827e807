/**
 * Builds the lines of an explanation for the queues, exchanges and other objects that a server loses at a restart
 * because they were not declared durable.
 */
import { shownOf } from "../../../servers/decoders.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import { allExchangesOf } from "../requests/exchanges.ts";
import { type Line, lineAt } from "./line.ts";

export function restartLines(trace: readonly TraceRecord[]): Line[] {
  const boots = recordsOf(trace, "host.boot");
  if (boots.every(({ data }) => data.incarnation === 1)) return [];
  const accepted = allExchangesOf(trace).filter(
    ({ protocol, response }) => shownOf(protocol).lostAtRestart !== undefined && response?.startsWith("ok"),
  );
  return boots.flatMap(({ at, host }) => {
    const since = boots.findLast((each) => each.host === host && each.at < at)?.at ?? 0;
    const own = accepted.filter((each) => each.record.data.to === host && each.at > since && each.at < at);
    const lost = own[0] && shownOf(own[0].protocol).lostAtRestart!(own.map(({ request }) => request));
    if (!lost) return [];
    const text = `${host} starts without ${lost}`;
    return { ...lineAt(trace, at, "finding", text), at: at + 0.25, data: text, loses: "data" };
  });
}
