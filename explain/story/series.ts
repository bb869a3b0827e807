/** Lines that repeat each other, as one line with a count. */
import { wordsIn } from "./carriers.ts";
import { groupedBy } from "./habits.ts";
import { isId, medianOf } from "./message-lines.ts";
import type { Line } from "./traffic-lines.ts";

/**
 * A line, and those after it that repeat it. `carries`: the values of the violation that it has. `isNew`: its host has
 * not said this before.
 */
export type Series = Line & { repeats: Line[]; carries: string[]; isPinned: boolean; isNew: boolean };

/** With fewer changes than this, a word is no counter or id. Writes are merged more reluctantly. */
const CHANGES_MIN = { write: 10, other: 3 } as const;
/** Hosts that do the same within this time share a line. */
const TOGETHER_US = 20_000;
const ECHOED: readonly Line["sort"][] = ["message", "stored", "receipt", "machine"];

export function carries({ data }: Line, values: readonly string[]): boolean {
  return values.some((value) => data.includes(value) && wordsIn(data).has(value));
}

/** Replicas that send, receive or store the same at about the same time share the line of the first. */
export function withoutEchoes(lines: readonly Line[], pinned: ReadonlySet<Line>): Line[] {
  const firsts = new Map<string, Line & { others: string[] }>();
  return lines.flatMap((line) => {
    const [host = ""] = line.hosts;
    if (pinned.has(line) || line.reply !== undefined || !ECHOED.includes(line.sort)) return line;
    const key =
      line.isTrouble || line.fates?.length ? line.text.slice(host.length) : `${line.hosts.slice(1)} ${line.data}`;
    const first = firsts.get(key);
    if (!first || line.timeUs - first.timeUs > TOGETHER_US || [first.hosts[0], ...first.others].includes(host))
      return firsts.set(key, { ...line, others: [] }).get(key)!;
    first.others.push(host);
    first.request?.events.push(...line.request!.events);
    return [];
  });
}

/**
 * A series ends at a pause in it, at a line that says something else, and at anything that matters to its hosts: a
 * sentence, a new connection, or the `places` of faults. A routine goes on whatever its numbers and replies are.
 */
export function seriesOf(
  lines: readonly Line[],
  values: readonly string[],
  pinned: ReadonlySet<Line>,
  places: readonly number[],
  isRoutine = false,
): Series[] {
  const breaks = lines.filter((line) => pinned.has(line) || line.sort === "machine" || line.opens !== undefined);
  const carried = (line: Line): string[] => values.filter((value) => carries(line, [value]));
  const series = new Map<Line, Series>();
  for (const own of groupedBy(lines, (line) => `${line.hosts} ${line.shape} ${carried(line)}`).values()) {
    const gapUs = medianOf(own.flatMap(({ timeUs }, i) => timeUs - (own[i - 1]?.timeUs ?? timeUs) || []));
    const ofHosts = breaks.filter((line) => own[0]!.hosts.includes(line.hosts[0]!) && !own.includes(line));
    const ends = [...places, ...ofHosts.map(({ at }) => at)];
    const gists = isRoutine ? [] : gistsOf(own);
    let repeats: Line[] = [];
    for (const [i, line] of own.entries()) {
      const [before, isPinned] = [own[i - 1], pinned.has(line)];
      const isNext =
        before !== undefined &&
        gists[i - 1] === gists[i] &&
        line.timeUs - before.timeUs <= 5 * gapUs &&
        !(own.length === 2 && line.fates?.includes("late")) &&
        !ends.some((at) => at > before.at && at < line.at);
      if (isNext && !isPinned && !pinned.has(before) && line.sort !== "sentence") repeats.push(line);
      else {
        repeats = [];
        series.set(line, { ...line, repeats, carries: carried(line), isPinned, isNew: gists.indexOf(gists[i]!) === i });
      }
    }
  }
  return lines.flatMap((line) => series.get(line) ?? []);
}

/** What lines of one shape say, without the numbers and ids that change in most of them. */
function gistsOf(lines: readonly Line[]): string[] {
  const all = lines.map(({ data }) => data.match(/[\w.-]+/g)?.filter(isId) ?? []);
  const changes: number[] = [];
  for (const [i, words] of all.slice(1).entries())
    for (const [place, word] of words.entries())
      changes[place] = (changes[place] ?? 0) + Number(word !== all[i]![place]);
  const least = Math.max(lines.length / 2, CHANGES_MIN[lines[0]!.sort === "stored" ? "write" : "other"]);
  return all.map((words, i) => `${words.filter((_, place) => (changes[place] ?? 0) < least)} ${lines[i]!.reply}`);
}
