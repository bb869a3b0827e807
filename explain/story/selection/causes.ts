/** Finds the lines of an explanation that caused a given line. */
import { type CausalTrace, recordsBefore } from "../../trace/causes.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Line } from "../lines/line.ts";
import { membersOf } from "../lines/merge.ts";

export type Causes = (line: Line) => readonly Line[];

/**
 * Returns a function that gives the causes of a line. `changesOf` returns a host's relevant state changes, in order.
 */
export function causesAmong(
  lines: readonly Line[],
  causal: CausalTrace,
  changesOf: (host: string) => readonly Line[],
): Causes {
  const { trace } = causal;
  const heads = new Map(trace.map(({ event }, at) => [event, at] as const).reverse());
  const members = lines.flatMap((line) => membersOf(line).map((member) => ({ line, member })));
  const arrived = new Map(
    members.flatMap(({ line, member }) => (member.message?.deliveries ?? []).map(({ at }) => [trace[at]?.event, line])),
  );
  const reports = members.filter(
    ({ line }) => line.sort === "sentence" || line.sort === "receipt" || line.changes === line.host,
  );
  const reported = groupedBy(reports, ({ member }) => `${member.event}`);
  // Returns the message whose arrival started an event's work or, if messages have no lines, what its sender reported.
  const ofEvent = (own: number): readonly Line[] => {
    const reportsIn = (event: number): Line[] => (reported.get(`${event}`) ?? []).map(({ line }) => line);
    const records = heads.has(own) ? recordsBefore(causal, heads.get(own)!) : [];
    const found = reportsIn(own).slice(0, 1);
    for (const { event } of records.map((at) => trace[at]!)) {
      if (arrived.has(event)) return [...reportsIn(event).slice(0, 1), arrived.get(event)!];
      const others = event === own ? [] : reportsIn(event);
      if (others.length > 0)
        return [...found, others.findLast(({ changes }) => changes !== undefined) ?? others.at(-1)!];
    }
    return found;
  };
  const lastChange = (host: string, at: number): Line[] =>
    changesOf(host)
      .filter((each) => each.at < at)
      .slice(-1);
  const find = (line: Line): readonly Line[] => {
    const { host, at, event, sort, peers, message, loses } = line;
    if (sort === "fault") return [];
    // To show what a host lost, use its last change before the loss and its first change after it.
    if (loses === "memory" || loses === "data")
      return [
        ...lastChange(host, at),
        ...changesOf(host)
          .filter((each) => each.at > at)
          .slice(0, 1),
      ];
    if (message === undefined) return ofEvent(event);
    // A message and its reply reflect the state of their senders, so the last change of each sender is a cause.
    const ofReply = message.repliedAt === undefined ? [] : lastChange(peers[0]!, message.repliedAt);
    return [...ofReply, ...lastChange(host, at), ...ofEvent(event)];
  };
  const known = new Map<Line, readonly Line[]>();
  return (line) => known.get(line) ?? known.set(line, find(line)).get(line)!;
}
