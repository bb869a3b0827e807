/** Combines several watches of one run into one. */
import type { Watch } from "./scenario.ts";

/**
 * Merges `watches`, and skips those that are absent. Monitors and conditions keep their order, which decides whose
 * failure is reported. A core can recover only if every watch says so. Where two watches give the same name in a table,
 * or the same other field, the later one counts. The result has only the fields that some watch has, so that a user
 * who spreads it after a field of their own keeps that field.
 */
export function mergeWatches(...watches: readonly (Watch | false | null | undefined)[]): Watch {
  const all = watches.filter((watch) => !!watch);
  const table = <T extends object>(of: (watch: Watch) => T | undefined): T => Object.assign({}, ...all.map(of));
  const given = table((watch) => watch);
  const merged: Watch = {
    ...given,
    targets: table(({ targets }) => targets),
    monitors: all.flatMap(({ monitors = [] }) => monitors),
    eventually: all.flatMap(({ eventually = [] }) => eventually),
    silently: all.flatMap(({ silently = [] }) => silently),
    canRecover: (core) => all.every((watch) => watch.canRecover?.(core) !== false),
    counts: () => table((watch) => watch.counts?.()),
    sometimes: (run) => table((watch) => watch.sometimes?.(run)),
    states: table(({ states }) => states),
  };
  return Object.fromEntries(Object.entries(merged).filter(([field]) => field in given));
}
