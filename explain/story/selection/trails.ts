/** Traces the values of a violation through messages and stored records. */
import { nodeRecordsBefore, type CausalTrace, recordsBefore } from "../../trace/causes.ts";
import { fateOf } from "./file-steps.ts";
import type { Focus } from "../focus/focus.ts";
import { hasId, idsOf } from "../focus/ids.ts";
import { groupedBy, isNumber } from "../state/schemas.ts";
import { type Delivery, hasName, type Line } from "../lines/line.ts";
import { relevanceOf } from "../focus/relevance.ts";

/** The steps that one value passed through. `isMissing` is true if the violating record lacks the value. */
export type Trail = { readonly value: string; readonly isMissing: boolean; readonly steps: Steps };

type Steps = readonly (Line | undefined)[];
type Hop = Delivery & { readonly line: Line };

/** Maximum number of wrong values that are traced. The same limit applies separately to lost values. */
const VALUES_MAX = 2;
/**
 * Number of files in which a lost value is followed after a crash. A crash often loses a value while it moves between
 * two files.
 */
const FILES_MAX = 2;
const LATER_MAX = 3;

/**
 * Returns the trails of the violation's values. A value in the violating record counts as wrong, unless it is only a
 * call's argument. A value absent from that record counts as lost.
 */
export function trailsOf(all: readonly Line[], focus: Focus, causal: CausalTrace): Trail[] {
  const { isNamed, isOfOtherKey } = relevanceOf(all, focus);
  const lines = all.filter((line) => line.file || line.loses || !isOfOtherKey(line));
  const record = causal.trace[focus.until]?.data;
  // If the call's result is null, ignore its record, so that the values it asked for count as lost.
  const data = record?.["result"] === null ? undefined : record;
  const isIn = (part: unknown, value: string): boolean =>
    hasName(JSON.stringify(part ?? "").replaceAll("\\", ""), value);
  const values = focus.values.filter((value) => /\d/.test(value) && !focus.keys.includes(value));
  const wrong = values.filter((value) => isIn(data?.["result"] ?? data, value));
  // If the expected values are known, any other number is only an operand of the result, and was not lost.
  const isOperand = (value: string): boolean =>
    isNumber(value) && focus.expected.length > 0 && !focus.expected.includes(value);
  const lost = values.filter((value) => !isIn(data, value) && !isOperand(value));
  return [
    ...wrong
      .slice(0, VALUES_MAX)
      .map((value) => ({ value, isMissing: false, steps: trailOfWrong(value, lines, focus, causal) })),
    ...lost
      .slice(0, VALUES_MAX)
      .map((value) => ({ value, isMissing: true, steps: trailOfLost(value, lines, focus, causal, isNamed) })),
  ];
}

/**
 * Returns the steps after the violation that mention a value which was missing, or the system's id for that value. Of
 * similar steps, only the first is returned. These steps show whether the value was only late, or lost.
 */
export function laterLines(trails: readonly Trail[], all: readonly Line[], focus: Focus): Line[] {
  const value = trails.find(({ isMissing }) => isMissing)?.value;
  if (value === undefined) return [];
  const [id] = idsOf(value, all, focus);
  const later = all.filter(
    (line) => line.at > focus.until && (hasName(line.data, value) || (id !== undefined && hasId(line, id))),
  );
  return [...groupedBy(later, ({ shape }) => shape).values()].slice(0, LATER_MAX).map(([first]) => first!);
}

function storeOf({ changes, file, host }: Line): string | undefined {
  return file?.verb === "write" ? host : changes;
}

/** Returns the deliveries of messages that contain `value` before trace index `until`, in order of arrival. */
function hopsOf(value: string, lines: readonly Line[], until: number): Hop[] {
  return lines
    .flatMap((line) => line.message?.deliveries.map((each) => ({ ...each, line })) ?? [])
    .filter(({ at, text, from, to }) => at < until && from !== to && hasName(text, value))
    .sort((x, y) => x.at - y.at);
}

/**
 * Traces a wrong value backwards from the violation: how it first and last reached each host before that host passed it
 * on.
 */
function trailOfWrong(value: string, lines: readonly Line[], { until }: Focus, causal: CausalTrace): Steps {
  const hops = hopsOf(value, lines, until);
  const answer = new Set(recordsBefore(causal, until));
  const steps: (Line | undefined)[] = [];
  const senders = new Set([{ from: causal.trace[until]!.host!, sentAt: until }]);
  for (const { from: host, sentAt } of senders) {
    const entries = hops.filter(({ to, at }) => to === host && at < sentAt);
    const own = lines.filter((line) => line.host === host && line.at <= sentAt && hasName(line.data, value));
    const stores = own.filter((line) => storeOf(line) === host);
    const first = sentAt === until ? entries.at(-1) : entries[0];
    // Find the last delivery before the host last stored the value, which may have replaced a newer value. Later
    // deliveries had no effect.
    const last = entries.findLast(({ at }) => at < (stores.at(-1)?.at ?? sentAt));
    // A host that forwarded the value earlier may have fetched it again for the wrong reply.
    const fetched = entries.findLast(({ at }) => answer.has(at));
    steps.push(first?.line, stores[0], last?.line, stores.at(-1), fetched?.line);
    for (const hop of [first, fetched]) if (hop) senders.add(hop);
    const isArgument = causal.trace.some(
      (each, at) =>
        at < sentAt &&
        each.host === host &&
        each.action === "client.invoke" &&
        hasName(JSON.stringify(each.data), value),
    );
    if (first !== undefined || isArgument || hops.length === 0 || (sentAt < until && causal.clients.has(host)))
      continue;
    steps.push(own[0]);
  }
  return steps;
}

/**
 * Traces a lost value: the last step that stored it, or else delivered it, and the next steps in which that host lost,
 * loaded or replaced data. Hosts that produced the wrong result are preferred.
 */
function trailOfLost(
  value: string,
  lines: readonly Line[],
  focus: Focus,
  causal: CausalTrace,
  isNamed: (line: Line) => boolean,
): Steps {
  const { trace, clients } = causal;
  const stores = lines.flatMap((line) => {
    const { data, sort, at, file } = line;
    const to = storeOf(line);
    return to && (file || sort === "stored" || !clients.has(to)) && hasName(data, value) ? { line, to, at } : [];
  });
  const places = [...hopsOf(value, lines, focus.until).filter(({ to }) => !clients.has(to)), ...stores];
  const responders =
    focus.until < trace.length ? nodeRecordsBefore(causal, focus.until).map((at) => trace[at]!.host) : [];
  const [responder] = responders;
  const place =
    stores.findLast(({ to }) => to === responder) ??
    stores.findLast(({ to }) => responders.includes(to)) ??
    places.findLast(({ to }) => (responder ? to === responder : focus.hosts.has(to))) ??
    places.at(-1);
  // A server may log that it drops the value.
  const log = lines.findLast(({ sort, data }) => sort === "log" && hasName(data, value));
  if (place === undefined) return [log];
  const later = lines.filter(({ at, host, changes }) => at > place.at && (changes ?? host) === place.to);
  const loss = later.find(({ loses }) => loses === "data" || loses === "memory");
  const loads = later.filter(
    ({ at, sort, file }) => loss && at > loss.at && (file ? file.verb === "read" : sort === "stored"),
  );
  const load =
    loads.find(({ data }) => hasName(data, value)) ??
    loads.find(({ file }) => file?.path === place.line.file?.path) ??
    loads[0];
  const change = later.find((line) => line.changes && isNamed(line));
  const writes = stores.flatMap(({ to, line }) => (to === place.to && line.file ? line : []));
  const copies = [...new Map(writes.map((line) => [line.file!.path, line])).values()].slice(loss ? -FILES_MAX : -1);
  const fates = copies.flatMap((line) => fateOf(line, lines, loss));
  // The value may also get lost in transit: the last server to receive it then passes on its key without it.
  const last = hopsOf(value, lines, focus.until).findLast(({ to }) => !clients.has(to));
  const isWithout = ({ at, host, message, data }: Line): boolean =>
    at > last!.at &&
    host === last!.to &&
    message !== undefined &&
    !hasName(data, value) &&
    focus.keys.some((key) => hasName(data, key));
  const passed = last && last.to !== place.to ? lines.find(isWithout) : undefined;
  return [place.line, log, loss, load, change, ...fates, passed && last?.line, passed];
}
