/**
 * Compares what a failure reached with what its corpus entry reaches today. An entry whose runs all miss one of those
 * faults, messages or marks probably no longer tests its bug. The converse does not hold, so this verifies nothing.
 */
import type { RunResult } from "../../run/result.ts";

/** Matches the simulator's own marks. They record the damage that a fault did, which a fix may well prevent. */
const OF_SIMULATOR = /^(disk|net|host)\./;
/** Matches the costs that count one type of message. Streams count by port, and have no types. */
const OF_MESSAGE = /^messages (?!unnamed$|port \d|dynamic port)(.+)/;

/** Returns a run's kinds of fault with an effect, types of message and marks, each in the form "mark checkpoint". */
export function reachedIn({ faults = {}, costs = {}, marks = {} }: Partial<RunResult>): string[] {
  return [
    ...Object.entries(faults).flatMap(([kind, { effective }]) => (effective > 0 ? `fault ${kind}` : [])),
    ...Object.keys(costs).flatMap((name) => (OF_MESSAGE.test(name) ? name.replace(OF_MESSAGE, "message $1") : [])),
    ...Object.keys(marks).flatMap((name) => (OF_SIMULATOR.test(name) ? [] : `mark ${name}`)),
  ].sort();
}

/**
 * Returns what every recorded run of a failure reached, and no run of its entry reaches today. `recorded` and `replayed`
 * have a list for each recorded run, and `varied` has everything that the variations reached.
 */
export function lostOf(
  recorded: readonly (readonly string[])[],
  replayed: readonly (readonly string[])[],
  varied: ReadonlySet<string>,
): string[] {
  const onlyInAll = (lists: typeof recorded, others: readonly string[]): string[] =>
    (lists[0] ?? []).filter((name) => lists.every((list) => list.includes(name)) && !others.includes(name));
  const lost = onlyInAll(recorded, [...replayed.flat(), ...varied]);
  const gained = onlyInAll(replayed, recorded.flat());
  // Messages or marks were presumably renamed if as many new ones have taken their place.
  const count = (names: readonly string[], sort: string): number => names.filter((it) => it.startsWith(sort)).length;
  const renamed = ["message ", "mark "].filter((sort) => count(gained, sort) >= count(lost, sort));
  return lost.filter((name) => !renamed.some((sort) => name.startsWith(sort)));
}
