/** Chooses the lines of traffic that are shown besides the pinned ones. It never reads their text. */
import { groupedBy } from "./habits.ts";
import type { Focus } from "./traffic-focus.ts";
import type { Line } from "./traffic-lines.ts";

/** A line, and those after it that repeat it. `carries`: it has a value of the violation. */
export type Series = Line & { readonly repeats: Line[]; readonly carries: boolean; readonly isPinned: boolean };

type Choice = {
  readonly focus: Focus;
  /** Where the faults begin and end, and where the violation is. */
  readonly places: readonly number[];
  /** The shapes in the same run without its fault. */
  readonly usualShapes: ReadonlySet<string> | undefined;
};

/** A line's worth is the sum of its points, times its factors. The lines of most worth are chosen one by one. */
const WEIGHTS = {
  points: {
    /** Next to a fault, a pinned line or the violation, where a cause acts. It halves over `nearInstants`. */
    near: 1,
    /** A value of the violation is the surest sign that a line belongs to it. */
    carries: 1.2,
    /** The system may know such a value under an id of its own, such as that of a job. */
    sharesId: 0.6,
    /** A message makes sense only with what it caused, and what caused it. */
    linked: 0.5,
    /** The run without the fault has no such line, so the fault led to it. */
    unusual: 0.4,
    /** Errors and lost messages are where programs leave their tested paths. */
    trouble: 0.4,
    /** A host's first line of a shape shows how its protocol works, and a later one adds less. */
    first: 0.5,
    later: 0.25,
  },
  factors: {
    /** A crash explains much in one line. Logs and sentences repeat the messages, and operations only frame them. */
    sort: { message: 1, connection: 1, machine: 1.3, log: 0.7, sentence: 0.7, record: 1, operation: 0.35 },
    /** The violation names hosts, and none of them takes part. */
    bystander: 0.6,
    /** What is left of a shape that is very frequent, such as a heartbeat. */
    routine: 0.35,
    /** For each chosen line that it repeats, on the same host and on another. Variety shows more of a mechanism. */
    again: 0.6,
    againElsewhere: 0.8,
  },
  /** How fast a shape becomes routine, by the logarithm of its count. */
  routineSlope: 0.35,
  /** About one round trip. */
  nearInstants: 3,
  /** Below this, a line distracts more than it explains, even if there is room. */
  worthMin: 0.25,
} as const;

/** An id that more series have leads nowhere. */
const ID_SERIES_MAX = 12;

export function chosenOf(series: readonly Series[], { focus, places, usualShapes }: Choice, count: number): Series[] {
  const { points, factors } = WEIGHTS;
  const kept = series.filter(({ isPinned }) => isPinned);
  const shapes = groupedBy(
    series.flatMap((each) => [each, ...each.repeats]),
    ({ shape }) => shape,
  );
  const firsts = new Set(
    [...groupedBy(series, (each) => `${each.hosts[0]} ${each.shape}`).values()].map(([first]) => first),
  );
  const carriers = series.filter((each) => each.carries);
  const idsOf = ({ data }: Line): string[] =>
    [...new Set(data.match(/[\w:|.-]{4,}/g))].filter((word) => /\d/.test(word));
  const spread = groupedBy(series.flatMap(idsOf), (id) => id);
  const ids = new Set(
    carriers
      .slice(0, 3)
      .flatMap(idsOf)
      .filter((id) => spread.get(id)!.length <= ID_SERIES_MAX),
  );
  // A burst of messages counts as one instant.
  const instants = [...new Map(series.map(({ timeUs, at }) => [timeUs, at])).values()];
  const instantOf = (at: number): number => instants.findLastIndex((last) => last < at) + 1;
  const anchors = [
    ...places.map((at) => instantOf(at) - 0.5),
    ...[...kept, ...carriers.slice(0, 2), ...carriers.slice(-1)].map(({ at }) => instantOf(at)),
  ];
  let left = series.flatMap((each) => {
    if (each.isPinned) return [];
    const i = instantOf(each.at);
    const rarity = 1 / (1 + WEIGHTS.routineSlope * Math.log(shapes.get(each.shape)!.length));
    const near = points.near / (1 + Math.min(...anchors.map((anchor) => Math.abs(anchor - i))) / WEIGHTS.nearInstants);
    const about = each.carries ? points.carries : idsOf(each).some((id) => ids.has(id)) ? points.sharesId : 0;
    // The decoders give undecoded bytes in angle brackets, and their shape is chance.
    const isUnusual = usualShapes?.has(each.shape) === false && !each.data.startsWith("<");
    const news = (isUnusual ? points.unusual : 0) + (each.isTrouble ? points.trouble : 0);
    const where = focus.hosts.size === 0 || each.hosts.some((host) => focus.hosts.has(host)) ? 1 : factors.bystander;
    const weight = factors.sort[each.sort] * where * (factors.routine + (1 - factors.routine) * rarity);
    return { each, weight, linked: 0, score: (firsts.has(each) ? points.first : points.later) + near + about + news };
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
    left = left.filter((other) => other !== best);
    link(best.each);
    for (const other of left) other.weight *= shareLeft(other.each, best.each);
  }
  return chosen;
}

/** What is left of a line's worth once `shown` is chosen. */
function shareLeft(line: Line, shown: Line): number {
  const commandOf = ({ sort, data }: Line): string => (sort === "message" ? data.split(" ", 1)[0]! : "");
  const isBurst = line.timeUs === shown.timeUs && commandOf(line) === commandOf(shown);
  if (line.hosts[0] === shown.hosts[0] && (isBurst || line.shape === shown.shape)) return WEIGHTS.factors.again;
  const isLike = (line.request?.shape ?? line.shape) === (shown.request?.shape ?? shown.shape);
  return isLike ? WEIGHTS.factors.againElsewhere : 1;
}
