/** Finds what the hosts keep repeating at the end of a run that failed because something never happened. */
import type { RunOutcome } from "../../../run/result.ts";
import type { Settings } from "../../../run/settings.ts";
import { chaosEndUs } from "../../../run/timeline.ts";
import { grouped } from "../../../runtime/text/numbers.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { isRecord, recordsOf } from "../../../sim/trace-records.ts";
import { type CausalTrace, recordsBefore } from "../../trace/causes.ts";
import type { Focus } from "../focus/focus.ts";
import { hasName, involves, type Line, recordOf } from "../lines/line.ts";
import { contentsOf } from "../lines/merge.ts";
import { listed, ms } from "../lines/words.ts";
import { groupedBy } from "../state/schemas.ts";

export type Loop = {
  /** One example of each step that repeats, in order. The text of each line says how often the step occurs. */
  readonly round: readonly Line[];
  /** The lines for which the round stands. */
  readonly repeated: ReadonlySet<Line>;
  /** The first occurrence of the round's marks and log lines, and the messages at which a host stopped reacting. */
  readonly onsets: readonly Line[];
  /** For each server, the last change of a value that no longer changes. The most relevant server comes first. */
  readonly progress: readonly Line[];
  /** The label of the first line of `progress`. */
  readonly label: string;
};

/** The lines of one host that have the same shape and peers, in order. */
type Series = readonly Line[];
/** Series that one example stands for. */
type Family = readonly Series[];

const ROUND_MAX = 9;
const ONSETS_MAX = 3;
const PROGRESS_MAX = 3;
/** Number of a series' most frequent contents that form their own series. A retry thus differs from a first attempt. */
const RETRIES_MAX = 3;
/** Number of a series' lines that are searched for one with the same cause as the other examples. */
const NEAREST_MAX = 12;
const TEXT_MAX = 150;

/** Returns when a stall's tail begins: the second half of the last time without faults and progress before `until`. */
export function tailUsOf({ result, history, trace }: RunOutcome, until: number): number {
  const endUs = trace[until]?.timeUs ?? result.virtualUs;
  const chaosUs = chaosEndUs(result.input.settings as Settings);
  const healedUs = chaosUs < endUs ? chaosUs : 0;
  const progressUs = Math.max(healedUs, history.findLast(({ type }) => type === "ok")?.timeUs ?? 0);
  return (Math.min(progressUs, (healedUs + endUs) / 2) + endUs) / 2;
}

/** Returns the loop among `all` lines up to `focus.until`. Its round is empty if the hosts have fallen silent. */
export function loopIn(all: readonly Line[], outcome: RunOutcome, focus: Focus, causal: CausalTrace): Loop {
  const lines = all.filter(({ at }) => at < focus.until);
  const endUs = outcome.trace[focus.until]?.timeUs ?? outcome.result.virtualUs;
  const tailUs = tailUsOf(outcome, focus.until);
  const tailOf = (series: Series): Series => series.filter(({ timeUs }) => timeUs >= tailUs);
  const lasts = (series: Series): boolean =>
    series.length > 2 && tailOf(series).length > 1 && series.at(-1)!.timeUs > (tailUs + endUs) / 2;
  const lasting = [...groupedBy(lines, ({ host, peers, shape }) => `${host} ${peers} ${shape}`).values()]
    .filter(lasts)
    .map((series) => unbrokenEndOf(series, tailOf(series)))
    .flatMap((series) => {
      const equal = [...groupedBy(series, contentsOf).values()].filter(lasts).sort((x, y) => y.length - x.length);
      const retries = new Set(equal.slice(0, RETRIES_MAX).flat());
      return [...equal.slice(0, RETRIES_MAX), series.filter((line) => !retries.has(line))];
    })
    .filter(lasts);
  const isNamed = (line: Line): boolean =>
    [...focus.hosts].some((host) => involves(line, host)) || focus.values.some((value) => hasName(line.data, value));
  const hasClient = ({ host, peers }: Line): boolean => [host, ...peers].some((each) => causal.clients.has(each));
  const isNotice = ({ sort, origin }: Line): boolean =>
    sort === "log" || origin?.named?.some(({ fields }) => fields === null) === true;
  const isEffect = (line: Line): boolean => !isNotice(line) && (line.sort === "stored" || line.sort === "observation");
  const typeOf = ([line]: Series): string =>
    line!.message?.type ?? (isEffect(line!) ? line!.shape.split(" ", 3).join() : line!.shape);
  const ignored = ignoredIn(lasting, tailUs, causal);
  // If a state is only sampled, neither the events nor the number of its changes are known.
  const sampled = new Set(tailOf(lines).flatMap(({ host, isSampled }) => (isSampled ? host : [])));
  const rankOf = (series: Series, line = series[0]!): number =>
    8 * Number(isNotice(line)) + 4 * Number(!isEffect(line)) + 2 * Number(ignored.has(series)) + Number(isNamed(line));
  // A healthy system also repeats heartbeats, but from its start. So the later a series began, the more it says.
  const ranked = lasting
    .filter(([line]) => !/operation|file/.test(line!.sort) && !(line!.leaves && sampled.has(line!.host)))
    .sort((x, y) => rankOf(y) - rankOf(x) || y[0]!.at - x[0]!.at);
  // One example stands for the messages of one type of all clients, and for the equal messages of several servers.
  const families = groupedBy(ranked, (series, line = series.at(-1)!) =>
    hasClient(line) || isEffect(line) ? typeOf(series) + line.shape : `${line.peers} ${contentsOf(line)}`,
  );
  // Each type of step gets an example before any type gets a second.
  const types = [...groupedBy([...families.values()], ([series]) => typeOf(series!)).values()];
  const variants = types.flatMap((own) => own.slice(1).filter(([series]) => !isEffect(series![0]!)));
  const chosen = [...types.map(([first]) => first!), ...variants].slice(0, ROUND_MAX);
  const onsets = chosen.flatMap(([series = []]) => {
    const start = series.length - (ignored.get(series)?.length ?? series.length);
    return isNotice(series[0]!) ? series[0]! : start > 0 ? series.slice(Math.max(0, start - 2), start + 1) : [];
  });

  // A change is no progress if the same values still change in the tail, whatever their keys and indexes.
  const kindsOf = ({ host, leaves, shape }: Line): string[] =>
    (leaves ?? [shape]).map((leaf) => `${host} ${leaf.replace(/\[.*?\]|\w*\d\w*/g, "")}`);
  const changing = new Set(tailOf(lines).flatMap(kindsOf));
  const changes = lines.filter(({ changes }) => changes !== undefined && !causal.clients.has(changes));
  const final = changes.filter((line) => kindsOf(line).some((kind) => !changing.has(kind)));
  const advances = final.filter((line) => !line.shape.startsWith("loads") && !line.isSampled && !line.isTrouble);
  const progress = [...new Map(advances.map((line) => [line.changes, line])).values()]
    .sort((x, y) => Number(isNamed(y)) - Number(isNamed(x)) || y.at - x.at)
    .slice(0, PROGRESS_MAX);
  // If a step also changed values that keep changing, its label names only a value that does not.
  const [last] = progress;
  const settled = last?.leaves?.filter((_, i) => !changing.has(kindsOf(last)[i]!));
  const isMixed = settled?.length !== last?.leaves?.length;
  const label = isMixed ? `last change of ${settled![0]}` : `last progress of ${last?.changes}`;
  const lastAt = final.at(-1)?.at ?? -1;
  const repeated = lasting.flatMap((series) => (isConstant(series) ? series.slice(1) : []));
  const later = [...lasting.flat(), ...changes].filter(({ at }) => at > lastAt);
  const round = roundOf(chosen, ignored, causal);
  return { round, repeated: new Set([...repeated, ...later]), onsets: onsets.slice(0, ONSETS_MAX), progress, label };
}

/** Returns the end of a series after its last pause that was much longer than any in its `tail`. */
function unbrokenEndOf(series: Series, tail: Series): Series {
  const pauseAt = (own: Series, i: number): number => own[i]!.timeUs - (own[i - 1] ?? own[i]!).timeUs;
  const usMax = 3 * tail.reduce((us, _, i) => Math.max(us, pauseAt(tail, i)), 0);
  const start = series.findLastIndex((_, i) => pauseAt(series, i) > usMax);
  return series.slice(Math.max(0, start));
}

function isConstant(series: Series): boolean {
  return new Set(series.map(contentsOf)).size === 1;
}

/**
 * Finds the series whose messages still arrive in the tail, but no longer make their receivers send anything. Maps each
 * such series to its lines since the last reaction. A reply needs no reaction, so series of replies are left out.
 */
function ignoredIn(all: readonly Series[], tailUs: number, { trace, causes }: CausalTrace): Map<Series, Series> {
  // For each record, the arrival at its host from which it follows, perhaps after a wait for the disk.
  const arrivals: (TraceRecord | undefined)[] = [];
  for (const [at, record] of trace.entries()) {
    const cause = trace[causes[at]!];
    if (isRecord(record, "net.deliver", "net.data")) arrivals[at] = record;
    else if (cause?.host === record.host && (cause.timeUs === record.timeUs || record.action.startsWith("disk.")))
      arrivals[at] = arrivals[causes[at]!];
  }
  const reactions = new Map(recordsOf(trace, "net.send", "net.write").map(({ at }) => [arrivals[at]?.event, at]));
  const entries = all.flatMap((series): [Series, Series][] => {
    const { at, peers, message } = series.at(-2)!;
    const { from, peer } = arrivals[at]?.data ?? {};
    if (!message?.deliveries.length || message.isRequest || peers.includes(`${from ?? peer}`)) return [];
    // One write to the disk may serve several messages, so a reaction counts for all messages that were sent before it.
    const events = series.flatMap((line) => line.message!.deliveries.flatMap(({ at }) => trace[at]?.event ?? []));
    const lastAt = events.reduce((last, event) => Math.max(last, reactions.get(event) ?? -1), -1);
    return lastAt < 0 || trace[lastAt]!.timeUs < tailUs ? [[series, series.filter(({ at }) => at > lastAt)]] : [];
  });
  return new Map(entries);
}

/**
 * Returns one line of each family of series. The rarest family's line is the last that has had time to take effect.
 * Each other line follows from the same call or timer as a line already chosen, or else is the nearest of its family.
 */
function roundOf(families: readonly Family[], ignored: ReadonlyMap<Series, Series>, causal: CausalTrace): Line[] {
  const rootOf = (line: Line): number => recordsBefore(causal, recordOf(line, causal.trace).record!).at(-1)!;
  const roots = new Set<number>();
  const round: Line[] = [];
  for (const family of families.toSorted((x, y) => x.flat().length - y.flat().length)) {
    const { at } = round[0] ?? family[0]!.at(-2)!;
    const nearest = family.flat().sort((x, y) => Math.abs(x.at - at) - Math.abs(y.at - at));
    const line = nearest.slice(0, NEAREST_MAX).find((each) => roots.has(rootOf(each))) ?? nearest[0]!;
    roots.add(rootOf(line));
    const series = family.find((each) => each.includes(line))!;
    const count = `${grouped(series.length)} ${isConstant(series) ? "times" : "like it"} since ${ms(series[0]!.timeUs)}`;
    const others = family.flatMap(([first]) => (first!.host === line.host ? [] : first!.host)).sort();
    const { length } = ignored.get(series) ?? [];
    const which = length === series.length ? "them" : `the last ${grouped(length)}`;
    const remarks = [
      count,
      length > 0 && `${listed(line.peers)} send${line.peers.length > 1 ? "" : "s"} nothing on receiving ${which}`,
      others.length > 0 && `similarly ${listed(others)}`,
    ];
    round.push({ ...line, words: () => `${line.words(TEXT_MAX)} (${remarks.filter(Boolean).join("; ")})` });
  }
  return round.sort((x, y) => x.at - y.at);
}
