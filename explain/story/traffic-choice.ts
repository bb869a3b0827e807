/** Chooses the lines of traffic that are shown besides the pinned ones. It never reads their text. */
import type { TraceRecord } from "../../sim/trace.ts";
import { groupedBy } from "./habits.ts";
import type { Series } from "./series.ts";
import type { Focus } from "./traffic-focus.ts";
import { isId } from "./message-lines.ts";
import type { Line } from "./traffic-lines.ts";

type Choice = {
  readonly trace: readonly TraceRecord[];
  readonly focus: Focus;
  /** Where the faults begin and end, and where the violation is. */
  readonly places: readonly number[];
  /** Before this place, the programs only start. */
  readonly started: number;
  /** In a run that waits in vain, the messages that are repeated until its end. */
  readonly endless: readonly Series[];
};

/** A line's worth is the sum of its points, times its factors. The lines of most worth are chosen one by one. */
const WEIGHTS = {
  points: {
    /** Next to a fault, a pinned line or the violation, where a cause acts. It halves over `nearInstants`. */
    near: 1,
    /** A value of the violation is the surest sign that a line belongs to it. */
    carries: 1.2,
    /** What a client of the proof sent and got during its operation decided the result. */
    inCall: 1,
    /** A message makes sense only with what it caused, and what caused it. */
    linked: 0.5,
    /** Errors and lost messages are where programs leave their tested paths. */
    trouble: 0.4,
    /** A host's first line of a shape, also after each fault, shows how its protocol works, and a later one adds less. */
    first: 0.5,
    later: 0.25,
    /** A sort of message or write that the run has only once comes from code that seldom runs. */
    rare: 0.8,
  },
  factors: {
    /** Logs and sentences repeat the messages, and operations only frame them. */
    sort: {
      message: 1,
      connection: 1,
      machine: 1,
      log: 0.7,
      sentence: 0.7,
      record: 1,
      stored: 1,
      receipt: 1,
      operation: 0.35,
    },
    /** Changes come before reads, and those before what a host has said already or does not act on. */
    change: 1.25,
    known: 0.6,
    /** For the first line of a run. It rises to 1 at the last. */
    oldest: 0.7,
    /** The violation names hosts, and none of them takes part. */
    bystander: 0.6,
    /** A connection that opens or ends without an error says less than the messages on it. */
    orderly: 0.6,
    /** Every run starts in the same way, so the start gives way if not all lines fit. */
    startUp: 0.7,
    /** Far from the failure, most news is that of other operations and faults. This share of its points is left. */
    far: 0.4,
    /** What is left of the points for nearness and news in a shape that is very frequent, such as a heartbeat. */
    routine: 0.35,
    /** For each chosen line that it repeats, on the same host and on another. Variety shows more of a mechanism. */
    again: 0.6,
    againElsewhere: 0.8,
    sameValues: 0.92,
  },
  /** How fast a shape becomes routine, by the logarithm of its count. */
  routineSlope: 0.35,
  /** About one round trip. */
  nearInstants: 3,
  /** Below this, a line distracts more than it explains, even if more lines would fit. */
  worthMin: 0.11,
} as const;

/** A value that more series carry, such as a busy key, counts for less. */
const CARRIERS_MAX = 12;
const FRESH_MAX = 4;
const START_UP_MAX = 4;

export function chosenOf(series: readonly Series[], choice: Choice, count: number): Series[] {
  const { focus, places, started, endless } = choice;
  const { points, factors } = WEIGHTS;
  const kept = series.filter(({ isPinned }) => isPinned);
  if (series.length - kept.length <= count) return [...series];
  const lines = series.flatMap((each) => [each, ...each.repeats]);
  const shapes = groupedBy(lines, ({ shape }) => shape);
  const firstsBy = (keyOf: (each: Series) => string): Set<Series | undefined> =>
    new Set([...groupedBy(series, keyOf).values()].map(([first]) => first));
  const firsts = firstsBy(({ hosts, shape, at }) => `${hosts[0]} ${shape} ${places.filter((each) => each < at)}`);
  const origins = firstsBy(({ carries, request, shape }) => `${carries} ${request?.shape ?? shape}`);
  const isOfStart = (each: Series): boolean => (each.repeats.at(-1) ?? each).at < started && !each.isTrouble;
  const carriers = series.filter((each) => each.carries.length > 0 && !isOfStart(each));
  const onsets = onsetsOf(series, endless).filter((each) => !isOfStart(each));
  const since = (from: number, host = ""): Series[] => series.filter(({ at, hosts }) => at > from && hosts[0] === host);
  // What a host says first after a restart shows what it has forgotten.
  const fresh = kept
    .map(({ at, hosts, loses }) => (loses ? since(at, hosts[0]).filter((each) => firsts.has(each)) : []))
    .flatMap((own) => own.slice(0, FRESH_MAX));
  // A burst of messages counts as one instant.
  const instants = [...new Map(series.map(({ timeUs, at }) => [timeUs, at])).values()];
  const instantOf = (at: number): number => instants.findLastIndex((last) => last < at) + 1;
  const anchors = [
    ...places.map((at) => instantOf(at) - 0.5),
    ...[...kept, ...onsets, ...carriers.slice(0, 2), ...carriers.slice(-1)].map(({ at }) => instantOf(at)),
  ];
  const begun = beginningsIn(choice.trace);
  const acting = new Set(series.flatMap(({ sort, event }) => (sort === "receipt" ? [] : (begun.get(event) ?? event))));
  const kindOf = ({ request, shape }: Line): string => request?.shape ?? shape.replace(/^late /, "");
  const kinds = groupedBy(lines, kindOf);
  const relevanceOf = relevanceIn(carriers, focus);
  let left = series.flatMap((each) => {
    if (each.isPinned) return [];
    const i = instantOf(each.at);
    const nearness = 1 / (1 + Math.min(...anchors.map((anchor) => Math.abs(anchor - i))) / WEIGHTS.nearInstants);
    const news = (firsts.has(each) ? points.first : points.later) + (each.isTrouble ? points.trouble : 0);
    const rarity = 1 / (1 + WEIGHTS.routineSlope * Math.log(shapes.get(each.shape)!.length));
    const general = points.near * nearness + news * (factors.far + (1 - factors.far) * nearness);
    const weight =
      factors.sort[each.sort] *
      (factors.oldest + ((1 - factors.oldest) * i) / instants.length) *
      (each.sort === "receipt" && !acting.has(each.event) ? factors.known : 1) *
      (each.isNew ? 1 : factors.known) *
      (each.isChange && (each.sort === "stored" || each.carries.length > 0) ? factors.change : 1) *
      (focus.hosts.size === 0 || each.hosts.some((host) => focus.hosts.has(host)) ? 1 : factors.bystander) *
      (isOrderly(each) ? factors.orderly : 1) *
      (isOfStart(each) ? factors.startUp : 1);
    const isOrigin = (each.carries.length > 0 && origins.has(each)) || fresh.includes(each);
    const rare =
      each.request || each.isChange || each.sort === "machine"
        ? points.rare / Math.sqrt(kinds.get(kindOf(each))!.length)
        : 0;
    const about =
      rare + relevanceOf(each) + (onsets.includes(each) ? points.carries : 0) + (isOrigin ? points.first : 0);
    return { each, weight, linked: 0, score: about + general * (factors.routine + (1 - factors.routine) * rarity) };
  });
  const leadsTo = (cause: Line, { event }: Line): boolean =>
    [begun.get(cause.event) ?? cause.event, ...(cause.request?.events ?? [])].includes(begun.get(event) ?? event);
  const link = (shown: Line): void => {
    for (const other of left)
      if (other.each.sort !== "operation" && (leadsTo(shown, other.each) || leadsTo(other.each, shown)))
        other.linked = points.linked;
  };
  for (const each of kept) link(each);
  const worthOf = ({ score, linked, weight }: (typeof left)[number]): number => (score + linked) * weight;
  const chosen: Series[] = [];
  while (chosen.length < count && left.length > 0) {
    const best = left.reduce((x, y) => (worthOf(y) > worthOf(x) ? y : x));
    if (worthOf(best) < WEIGHTS.worthMin) break;
    chosen.push(best.each);
    const hasStart = chosen.filter(isOfStart).length >= START_UP_MAX;
    left = left.filter((other) => other !== best && !(hasStart && isOfStart(other.each)));
    link(best.each);
    for (const other of left) other.weight *= shareLeft(other.each, best.each);
  }
  return chosen;
}

/** Returns the points that a line has for belonging to the violation, however routine it is. */
function relevanceIn(carriers: readonly Series[], focus: Focus): (each: Series) => number {
  const { points } = WEIGHTS;
  const counts = groupedBy(
    carriers.flatMap(({ carries }) => carries),
    (value) => value,
  );
  // Of other hosts' messages, only those with the violation's values can be told from other operations' messages.
  const isInCall = (each: Series): boolean =>
    !isOrderly(each) &&
    focus.calls.some(
      ({ host, from, to }) =>
        each.at >= from &&
        each.at <= to &&
        (each.hosts.includes(host) || each.carries.length > 0 || each.sort === "log"),
    );
  return (each) => {
    const carried = each.carries.map((value) =>
      Math.min(1, Math.sqrt(CARRIERS_MAX / (counts.get(value)?.length ?? 1))),
    );
    return points.carries * Math.max(0, ...carried) + (isInCall(each) ? points.inCall : 0);
  };
}

/** An id that is repeated until the end, such as the owner of a lock, got stuck at its last use of another kind. */
function onsetsOf(series: readonly Series[], endless: readonly Series[]): Series[] {
  const stuck = endless.flatMap((each) => idsOf(each).filter((id) => each.repeats.at(-1)!.data.includes(id)));
  const others = series.filter(({ exchange }) => exchange && !endless.some((each) => each.exchange === exchange));
  return [...new Set(stuck)].flatMap((id) => others.findLast(({ data }) => data.includes(id)) ?? []);
}

/** By event of a disk, the event of a message or a timer whose work it continues. */
function beginningsIn(trace: readonly TraceRecord[]): ReadonlyMap<number, number> {
  const begun = new Map<number, number>();
  for (const [at, { action, event, cause }] of trace.entries())
    if (action.startsWith("disk.") && trace[at - 1]?.event !== event) begun.set(event, begun.get(cause) ?? cause);
  return begun;
}

function idsOf({ data }: Line): string[] {
  return [...new Set(data.match(/[\w:|.-]{4,}/g))].filter(isId);
}

function isOrderly({ sort, isTrouble, opens }: Line): boolean {
  return sort === "connection" && !isTrouble && opens !== "again";
}

/** What is left of a line's worth once `shown` is chosen. */
function shareLeft(line: Series, shown: Series): number {
  const commandOf = ({ sort, data }: Line): string =>
    sort === "message" || sort === "receipt" ? data.split(" ", 1)[0]! : "";
  const isBurst = line.timeUs === shown.timeUs && commandOf(line) === commandOf(shown);
  if (line.hosts[0] === shown.hosts[0] && (isBurst || line.shape === shown.shape)) return WEIGHTS.factors.again;
  const isLike = (line.request?.shape ?? line.shape) === (shown.request?.shape ?? shown.shape);
  if (isLike) return WEIGHTS.factors.againElsewhere;
  return line.carries.length > 0 && `${line.carries}` === `${shown.carries}` ? WEIGHTS.factors.sameValues : 1;
}
