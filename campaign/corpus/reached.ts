/**
 * Compares the fault kinds, message types and marks that occurred in a failure with those in its corpus entry's runs
 * today. If one of them no longer occurs, the entry probably no longer tests its bug. If all still occur, that does not
 * prove that it does.
 */
import type { Plan } from "../../nemesis/index.ts";
import type { RunInput, RunResult } from "../../run/result.ts";

/**
 * Matches the marks that the simulator itself reports for a fault's damage. They are left out of the comparison,
 * because a correct fix may prevent that damage.
 */
const OF_SIMULATOR = /^(disk|net|host)\./;
/** Matches the name of a cost that counts one type of message. It excludes streams, which are counted by port. */
const OF_MESSAGE = /^messages (?!unnamed$|port \d|dynamic port)(.+)/;

/** Returns a run's effective fault kinds, message types and marks, each in a form such as "mark checkpoint". */
export function reachedIn({ faults = {}, costs = {}, marks = {} }: Partial<RunResult>): string[] {
  return [
    ...Object.entries(faults).flatMap(([kind, { effective }]) => (effective > 0 ? `fault ${kind}` : [])),
    ...Object.keys(costs).flatMap((name) => (OF_MESSAGE.test(name) ? name.replace(OF_MESSAGE, "message $1") : [])),
    ...Object.keys(marks).flatMap((name) => (OF_SIMULATOR.test(name) ? [] : `mark ${name}`)),
  ].sort();
}

/** Returns the types of message that the faults of a run delay or wait for, in the form that `reachedIn` returns. */
export function messagesNamedIn({ plan }: RunInput): string[] {
  const types = ((plan as Plan | undefined)?.faults ?? []).flatMap((fault) => [
    ...(fault.kind === "delay" && fault.type !== undefined ? [fault.type] : []),
    ...(fault.when?.on === "message" ? [fault.when.name] : []),
  ]);
  return [...new Set(types)].map((type) => `message ${type}`);
}

/**
 * Returns the fault kinds, message types and marks that a corpus entry has stopped reaching. An entry stores one or two
 * failing runs. `recorded` lists what each of them reached when the entry was kept, and `replayed` what each reaches
 * today. `varied` has what today's variations of those runs reach. A name is lost if every list of `recorded` has it,
 * and neither `replayed` nor `varied` does.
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
  // Do not report lost message types or marks if at least as many new ones have appeared: they were presumably renamed.
  const count = (names: readonly string[], sort: string): number => names.filter((it) => it.startsWith(sort)).length;
  const renamed = ["message ", "mark "].filter((sort) => count(gained, sort) >= count(lost, sort));
  return lost.filter((name) => !renamed.some((sort) => name.startsWith(sort)));
}
