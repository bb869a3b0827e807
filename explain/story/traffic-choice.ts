/** Chooses the lines of traffic that are shown besides the pinned ones. It never reads their text. */
import { groupedBy } from "./habits.ts";
import type { Focus } from "./traffic-focus.ts";
import { isId, type Line } from "./traffic-lines.ts";

/** A line, and those after it that repeat it. `carries`: the values of the violation that it has. */
export type Series = Line & { readonly repeats: Line[]; readonly carries: string[]; readonly isPinned: boolean };

type Choice = {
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
    /** A host's first line of a shape shows how its protocol works, and a later one adds less. */
    first: 0.5,
    later: 0.25,
  },
  factors: {
    /** Logs and sentences repeat the messages, and operations only frame them. */
    sort: { message: 1, connection: 1, machine: 1, log: 0.7, sentence: 0.7, record: 1, operation: 0.35 },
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
  },
  /** How fast a shape becomes routine, by the logarithm of its count. */
  routineSlope: 0.35,
  /** About one round trip. */
  nearInstants: 3,
  /** Below this, a line distracts more than it explains, even if more lines would fit. */
  worthMin: 0.15,
} as const;

/** A value that more series carry, such as a busy key, counts for less. */
const CARRIERS_MAX = 12;
const START_UP_MAX = 4;

export function chosenOf(series: readonly Series[], choice: Choice, count: number): Series[] {
  const { focus, places, started, endless } = choice;
  const { points, factors } = WEIGHTS;
  const kept = series.filter(({ isPinned }) => isPinned);
  const shapes = groupedBy(
    series.flatMap((each) => [each, ...each.repeats]),
    ({ shape }) => shape,
  );
  const firsts = new Set(
    [...groupedBy(series, (each) => `${each.hosts[0]} ${each.shape}`).values()].map(([first]) => first),
  );
  const isOfStart = (each: Series): boolean => (each.repeats.at(-1) ?? each).at < started && !each.isTrouble;
  const carriers = series.filter((each) => each.carries.length > 0 && !isOfStart(each));
  const onsets = onsetsOf(series, endless).filter((each) => !isOfStart(each));
  // A burst of messages counts as one instant.
  const instants = [...new Map(series.map(({ timeUs, at }) => [timeUs, at])).values()];
  const instantOf = (at: number): number => instants.findLastIndex((last) => last < at) + 1;
  const anchors = [
    ...places.map((at) => instantOf(at) - 0.5),
    ...[...kept, ...onsets, ...carriers.slice(0, 2), ...carriers.slice(-1)].map(({ at }) => instantOf(at)),
  ];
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
      (focus.hosts.size === 0 || each.hosts.some((host) => focus.hosts.has(host)) ? 1 : factors.bystander) *
      (isOrderly(each) ? factors.orderly : 1) *
      (isOfStart(each) && series.length > count ? factors.startUp : 1);
    const about = relevanceOf(each) + (onsets.includes(each) ? points.carries : 0);
    return { each, weight, linked: 0, score: about + general * (factors.routine + (1 - factors.routine) * rarity) };
  });
  const link = (shown: Line): void => {
    for (const other of left)
      if (shown.request?.events.includes(other.each.event) || other.each.request?.events.includes(shown.event))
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

function idsOf({ data }: Line): string[] {
  return [...new Set(data.match(/[\w:|.-]{4,}/g))].filter(isId);
}

function isOrderly({ sort, isTrouble, opens }: Line): boolean {
  return sort === "connection" && !isTrouble && opens !== "again";
}

/** What is left of a line's worth once `shown` is chosen. */
function shareLeft(line: Line, shown: Line): number {
  const commandOf = ({ sort, data }: Line): string => (sort === "message" ? data.split(" ", 1)[0]! : "");
  const isBurst = line.timeUs === shown.timeUs && commandOf(line) === commandOf(shown);
  if (line.hosts[0] === shown.hosts[0] && (isBurst || line.shape === shown.shape)) return WEIGHTS.factors.again;
  const isLike = (line.request?.shape ?? line.shape) === (shown.request?.shape ?? shown.shape);
  return isLike ? WEIGHTS.factors.againElsewhere : 1;
}
