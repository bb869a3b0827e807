/** The values that sentences give to objects: when each last changed, and what it is at the end. */
import type { Sentence } from "../../run/definition/sentences.ts";
import { groupedBy } from "./habits.ts";
import { cut, listed, ms } from "./words.ts";

export type Valued = Sentence & { readonly host: string; readonly timeUs: number; readonly label: string };

/** The values of one object at one host. */
export type Track<T> = {
  readonly object: string;
  readonly host: string;
  /** The sentences that changed the value, in order. */
  readonly changes: T[];
  /** The host has stopped since the last of them. */
  isStale: boolean;
};

const OBJECTS_MAX = 6;
const GROUPS_MAX = 5;
const LINES_MAX = 12;
const VALUE_MAX = 260;

/** `lines` are in the order of the run. */
export function tracksOf<T extends Valued>(lines: readonly T[]): readonly Track<T>[] {
  const tracks = new Map<string, Track<T>>();
  for (const line of lines) {
    const { host, label, values = {} } = line;
    if (/^host\.(kill|power-loss)$/.test(label))
      for (const track of tracks.values()) track.isStale ||= track.host === host;
    for (const [object, value] of Object.entries(values)) {
      const track = tracks.get(`${host} ${object}`) ?? { object, host, changes: [], isStale: false };
      tracks.set(`${host} ${object}`, track);
      if (track.isStale || finalValue(track) !== value) track.changes.push(line);
      track.isStale = false;
    }
  }
  return [...tracks.values()];
}

/**
 * The tracks of these objects, in their order. "breaker of b1" belongs to "b1". Unless the names are complete and one has
 * a value, the objects of which a host has only one follow: those without a number or a quoted name.
 */
export function tracksAbout<T>(
  tracks: readonly Track<T>[],
  names: readonly string[],
  isComplete: boolean,
): readonly Track<T>[] {
  const objects = [...new Set(tracks.map(({ object }) => object))];
  const named = names.flatMap((name) => objects.filter((object) => object === name || object.endsWith(` of ${name}`)));
  const chosen = new Set([
    ...named,
    ...(isComplete && named.length > 0 ? [] : objects.filter((object) => !/[\d"]/.test(object))),
  ]);
  return [...chosen].slice(0, OBJECTS_MAX).flatMap((name) => tracks.filter(({ object }) => object === name));
}

/** "log at n1, n2: entries 1-5 (since 12.000 ms)". Hosts with the same value share a line. */
export function finalLines(tracks: readonly Track<Valued>[]): readonly string[] {
  return [...groupedBy(tracks, ({ object }) => object)]
    .flatMap(([object, all]) =>
      [...groupedBy(all, (track) => `${track.isStale} ${finalValue(track)}`).values()]
        .slice(0, GROUPS_MAX)
        .map((same) => {
          const since = `since ${ms(Math.max(...same.map(({ changes }) => changes.at(-1)!.timeUs)))}`;
          const when = same[0]!.isStale ? `${since}, until it stopped` : since;
          const hosts = listed(same.map(({ host }) => host));
          return `${object} at ${hosts}: ${cut(finalValue(same[0]!)!, VALUE_MAX)} (${when})`;
        }),
    )
    .slice(0, LINES_MAX);
}

function finalValue({ object, changes }: Track<Valued>): string | undefined {
  return changes.at(-1)?.values?.[object];
}
