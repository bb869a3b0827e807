/** Lists the final values of a violation's objects, as reported by the scenario's sentences. */
import type { Evidence } from "../../../checkers/verdict.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Focus } from "../focus/focus.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Line } from "../lines/line.ts";
import { cut, listed, ms } from "../lines/words.ts";

/** The latest value of an object at one host. `isStale` is true if the host has crashed since it reported the value. */
type Held = {
  readonly object: string;
  readonly host: string;
  readonly value: string;
  readonly timeUs: number;
  readonly isStale: boolean;
};

const OBJECTS_MAX = 6;
const GROUPS_MAX = 5;
const LINES_MAX = 12;
const VALUE_MAX = 260;

/** Returns lines such as "log at n1, n2: entries 1-5 (since 12.000 ms)". Hosts with the same value share a line. */
export function finalLines(
  trace: readonly TraceRecord[],
  lines: readonly Line[],
  { values, hosts, until }: Focus,
  { about, proof }: Evidence,
  responders: ReadonlySet<string>,
): readonly string[] {
  const isStalled = until === trace.length;
  const all = heldAfter(trace.slice(0, until), lines).filter(
    ({ host }) => isStalled || responders.has(host) || hosts.has(host),
  );
  const objects = [...new Set(all.map(({ object }) => object))];
  // A name also selects the objects that belong to it: "b1" selects "breaker of b1".
  const named = [...(about ?? []), ...values].flatMap((name) =>
    objects.filter((object) => object === name || object.endsWith(` of ${name}`)),
  );
  // Unless the evidence names all relevant objects, also show each host's singleton objects: those without a number or
  // a quoted name.
  const isComplete = about !== undefined && proof.length === 0 && named.length > 0;
  const chosen = new Set([...named, ...(isComplete ? [] : objects.filter((object) => !/[\d"]/.test(object)))]);
  return [...chosen]
    .slice(0, OBJECTS_MAX)
    .flatMap((name) => {
      const groups = groupedBy(
        all.filter(({ object }) => object === name),
        ({ isStale, value }) => `${isStale} ${value}`,
      );
      return [...groups.values()].slice(0, GROUPS_MAX).map((same) => {
        const holders = listed(same.map(({ host }) => host));
        const since = `since ${ms(Math.max(...same.map(({ timeUs }) => timeUs)))}${same[0]!.isStale ? `, until ${holders} stopped` : ""}`;
        return `${name} at ${holders}: ${cut(same[0]!.value, VALUE_MAX)} (${since})`;
      });
    })
    .slice(0, LINES_MAX);
}

function heldAfter(trace: readonly TraceRecord[], lines: readonly Line[]): Held[] {
  const stops = recordsOf(trace, "host.kill", "host.power-loss");
  const held = new Map<string, Held>();
  for (const { at, host, timeUs, sentence } of lines.filter((line) => line.at < trace.length))
    for (const [object, value] of Object.entries(sentence?.values ?? {})) {
      const before = held.get(`${host} ${object}`);
      const isStale = stops.some((stop) => stop.host === host && stop.at > at);
      if (before?.value !== value || before.isStale !== isStale)
        held.set(`${host} ${object}`, { object, host, value, timeUs, isStale });
    }
  return [...held.values()];
}
