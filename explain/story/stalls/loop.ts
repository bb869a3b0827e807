/** Finds what the hosts keep repeating at the end of a run that failed because something never happened. */
import type { RunOutcome } from "../../../run/result.ts";
import type { Settings } from "../../../run/settings.ts";
import { chaosEndUs } from "../../../run/timeline.ts";
import { grouped } from "../../../runtime/text/numbers.ts";
import type { Focus } from "../focus/focus.ts";
import { hasName, involves, type Line } from "../lines/line.ts";
import { contentsOf } from "../lines/merge.ts";
import { ms } from "../lines/words.ts";
import { groupedBy } from "../state/schemas.ts";

export type Loop = {
  /** One round of the loop, in order. The text of each line says how often the line occurs. */
  readonly round: readonly Line[];
  /** The lines for which the round stands. */
  readonly repeated: ReadonlySet<Line>;
  /** The first occurrence of the marks and log lines in the round. */
  readonly onsets: readonly Line[];
  /** The last change of each server that is no part of the loop, the most relevant first. */
  readonly progress: readonly Line[];
};

/** The lines of one host that have the same shape and peers, in order. */
type Series = readonly Line[];

const ROUND_MAX = 9;
const ONSETS_MAX = 2;
const PROGRESS_MAX = 3;

/** Returns when a stall's tail begins: the second half of the last time without faults and progress before `until`. */
export function tailUsOf({ result, history, trace }: RunOutcome, until: number): number {
  const endUs = trace[until]?.timeUs ?? result.virtualUs;
  const chaosUs = chaosEndUs(result.input.settings as Settings);
  const healedUs = chaosUs < endUs ? chaosUs : 0;
  const progressUs = Math.max(healedUs, history.findLast(({ type }) => type === "ok")?.timeUs ?? 0);
  return (Math.min(progressUs, (healedUs + endUs) / 2) + endUs) / 2;
}

/** Returns the loop among `lines`, which end at `focus.until`. Its round is empty if the hosts have fallen silent. */
export function loopIn(lines: readonly Line[], outcome: RunOutcome, focus: Focus, clients: ReadonlySet<unknown>): Loop {
  const endUs = outcome.trace[focus.until]?.timeUs ?? outcome.result.virtualUs;
  const tailUs = tailUsOf(outcome, focus.until);
  const tailOf = (series: Series): Series => series.filter(({ timeUs }) => timeUs >= tailUs);
  const lasts = (series: Series): boolean =>
    series.length > 2 && tailOf(series).length > 1 && series.at(-1)!.timeUs > (tailUs + endUs) / 2;
  const all = [...groupedBy(lines, ({ host, peers, shape }) => `${host} ${peers} ${shape}`).values()]
    .filter(lasts)
    .map((series) => unbrokenEndOf(series, tailOf(series)))
    .filter(lasts);
  const isNamed = (line: Line): boolean =>
    [...focus.hosts].some((host) => involves(line, host)) || focus.values.some((value) => hasName(line.data, value));
  const clientOf = ({ host, peers }: Line): string => [host, ...peers].find((each) => clients.has(each)) ?? "";
  const isNotice = ({ sort, origin }: Line): boolean =>
    sort === "log" || origin?.named?.some(({ fields }) => fields === null) === true;
  const isEffect = (line: Line): boolean => !isNotice(line) && (line.sort === "stored" || line.sort === "observation");
  const typeOf = (line: Line): string =>
    line.message?.type ?? (isEffect(line) ? line.shape.split(" ", 3).join() : line.shape);
  // A healthy system also repeats heartbeats, but from its start. So the later a series began, the more it says.
  const ranked = all
    .filter(([first]) => first!.sort !== "operation" && first!.sort !== "file")
    .sort(
      ([x], [y]) =>
        Number(isNotice(y!)) - Number(isNotice(x!)) ||
        Number(isEffect(x!)) - Number(isEffect(y!)) ||
        Number(isNamed(y!)) - Number(isNamed(x!)) ||
        clientOf(x!).localeCompare(clientOf(y!), "en") ||
        y!.at - x!.at,
    );
  // Take one series of each type first. Further servers follow if their contents differ, and further clients never.
  const types = [...groupedBy(ranked, ([first]) => typeOf(first!)).values()];
  const variants = types.flatMap((own) =>
    [...groupedBy(own, (series) => contentsOf(series.at(-1)!)).values()]
      .slice(1)
      .flatMap(([series]) => (clientOf(series![0]!) || isEffect(series![0]!) ? [] : [series!])),
  );
  const chosen = [...types.map(([first]) => first!), ...variants].slice(0, ROUND_MAX);

  const looping = new Set(all.flat());
  const changes = lines.filter((line) => line.changes && !clients.has(line.changes) && !looping.has(line));
  const progress = [...new Map(changes.map((line) => [line.changes, line])).values()]
    .sort((x, y) => Number(isNamed(y)) - Number(isNamed(x)) || y.at - x.at)
    .slice(0, PROGRESS_MAX);
  const lastAt = Math.max(-1, ...progress.map(({ at }) => at));
  const onsets = chosen.flatMap(([first]) => (isNotice(first!) ? first! : [])).slice(0, ONSETS_MAX);
  const repeated = all.flatMap((series) => {
    const equal = equalEndOf(series);
    return series.filter(({ at }) => at > Math.min(lastAt, equal.length > 2 ? equal[0]!.at : Infinity));
  });
  return { round: roundOf(chosen), repeated: new Set(repeated), onsets, progress };
}

/** Returns the end of a series after its last pause that was much longer than any in its `tail`. */
function unbrokenEndOf(series: Series, tail: Series): Series {
  const pauseAt = (own: Series, i: number): number => own[i]!.timeUs - (own[i - 1] ?? own[i]!).timeUs;
  const usMax = 3 * tail.reduce((us, _, i) => Math.max(us, pauseAt(tail, i)), 0);
  return series.slice(
    Math.max(
      0,
      series.findLastIndex((_, i) => pauseAt(series, i) > usMax),
    ),
  );
}

/** Returns the last lines of a series that have the same contents, apart from their ids. */
function equalEndOf(series: Series): Series {
  const last = contentsOf(series.at(-1)!);
  return series.slice(series.findLastIndex((line) => contentsOf(line) !== last) + 1);
}

/**
 * Returns one line of each series, from the last full period of the first series. A series whose contents change within
 * that period, such as the chunks of a transfer, also contributes its last line there.
 */
function roundOf(chosen: readonly Series[]): Line[] {
  const [from, to] = chosen[0]?.slice(-3, -1) ?? [];
  if (from === undefined || to === undefined) return [];
  // The round begins after the longest pause, so that a request precedes what it causes.
  const within = chosen.flatMap((series) => series.filter(({ at }) => at >= from.at && at <= to.at));
  within.sort((x, y) => x.at - y.at);
  const pauses = within.map((line, i) => line.timeUs - (within[i - 1] ?? line).timeUs);
  const start = within[pauses.lastIndexOf(pauses.reduce((x, y) => Math.max(x, y)))]!;
  const endUs = start.timeUs + (to.timeUs - from.timeUs);
  const round = chosen.flatMap((series) => {
    const first = series.find(({ timeUs }) => timeUs >= start.timeUs) ?? series.at(-1)!;
    const last = series.findLast(({ timeUs }) => timeUs < endUs - (endUs - start.timeUs) / 10) ?? first;
    const equal = equalEndOf(series);
    const isConstant = equal.length > 2 && equal.includes(first);
    const count = isConstant
      ? `${grouped(equal.length)} times since ${ms(equal[0]!.timeUs)}`
      : `${grouped(series.length)} times with varying values since ${ms(series[0]!.timeUs)}`;
    const counted = { ...first, words: (length?: number) => `${first.words(length)} (${count})` };
    return last.at > first.at && contentsOf(last) !== contentsOf(first) ? [counted, last] : [counted];
  });
  return round.slice(0, ROUND_MAX + 1).sort((x, y) => x.at - y.at);
}
