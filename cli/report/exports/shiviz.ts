/**
 * Exports a run as a log for ShiViz (bestchai.bitbucket.io/shiviz). The log has the regular expression that parses it,
 * an empty line for the execution delimiter, and two lines per trace record: the event, and then the host with its
 * vector clock. A host's own clock entry starts at 1 and increases by one with each of its records.
 */
import type { RunOutcome } from "../../../run/result.ts";
import { escapeControls } from "../../../runtime/text/printable.ts";
import { formatTraceData } from "../../../sim/trace.ts";
import { causesOf } from "../../../explain/trace/causes.ts";

const EXPRESSION = "(?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})";
const DATA_MAX = 120;

export function toShiviz({ trace }: RunOutcome): string {
  const causes = causesOf(trace);
  /** The latest vector clock of each host. */
  const latest = new Map<string, ReadonlyMap<string, number>>();
  const clocks: (ReadonlyMap<string, number> | null)[] = [];
  const lines = [EXPRESSION, ""];
  trace.forEach((record, i) => {
    const { host, action, timeUs } = record;
    clocks.push(null);
    if (host === null) return;
    const clock = new Map(latest.get(host));
    for (const [name, count] of clocks[causes[i]!] ?? []) clock.set(name, Math.max(count, clock.get(name) ?? 0));
    clock.set(host, (latest.get(host)?.get(host) ?? 0) + 1);
    latest.set(host, clock);
    clocks[i] = clock;
    const data = formatTraceData(record).slice(0, DATA_MAX);
    lines.push(
      escapeControls(`${(timeUs / 1000).toFixed(3)} ms ${action} ${data}`)
        .replaceAll("\n", "\\n")
        .trimEnd(),
    );
    lines.push(`${host} ${JSON.stringify(Object.fromEntries(clock))}`);
  });
  return `${lines.join("\n")}\n`;
}
