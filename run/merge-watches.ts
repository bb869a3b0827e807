/** Combines several watches of one run into one. */
import type { Watch } from "./scenario.ts";

/**
 * Merges `watches`, and skips those that are absent. Monitors and conditions keep their order, which decides whose
 * failure is reported. A core can recover only if every watch says so. Where two watches give the same name in a table,
 * or the same other field, the later one counts.
 */
export function mergeWatches(...watches: readonly (Watch | false | null | undefined)[]): Watch {
  const all = watches.filter((watch) => !!watch);
  const table = <T extends object>(of: (watch: Watch) => T | undefined): T => Object.assign({}, ...all.map(of));
  return {
    ...table((watch) => watch),
    targets: table(({ targets }) => targets),
    monitors: all.flatMap(({ monitors = [] }) => monitors),
    eventually: all.flatMap(({ eventually = [] }) => eventually),
    silently: all.flatMap(({ silently = [] }) => silently),
    canRecover: (core) => all.every((watch) => watch.canRecover?.(core) !== false),
    counts: () => table((watch) => watch.counts?.()),
    sometimes: (run) => table((watch) => watch.sometimes?.(run)),
    states: table(({ states }) => states),
  };
}
