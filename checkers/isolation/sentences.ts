/** Describes a dependency cycle in sentences: its transactions, why each precedes the next, and the contradiction. */
import { type PlainJson, show } from "../history.ts";
import { eventIndex, operationsOf, type TransactionRecords } from "./records.ts";
import type { Cycle, Step } from "./types.ts";

/**
 * Formats two lists that differ. If either is too long to show whole, both start just before their first difference.
 */
export function showApart(left: readonly PlainJson[], right: readonly PlainJson[]): readonly [string, string] {
  const same = left.findIndex((element, i) => element !== right[i]);
  const from = (same === -1 ? left.length : same) - 1;
  const isCut = from > 0 && [left, right].some((list) => show(list).endsWith("..."));
  const shown = (list: readonly PlainJson[]): string => (isCut ? `[…,${show(list.slice(from)).slice(1)}` : show(list));
  return [shown(left), shown(right)];
}

/** Maximum number of steps of a cycle that are described individually. */
const STEPS_MAX = 8;

export type CycleWords = {
  /** The past-tense verb for a write in this kind of history: "appended" or "wrote". */
  readonly wrote: string;
};

/** Describes a cycle in full, with one line for each transaction and one for each dependency. */
export function describeCycle(records: TransactionRecords, cycle: Cycle, words: CycleWords): readonly string[] {
  const names = cycle.steps.map((_, i) => `T${i + 1}`);
  const shownCount = Math.min(cycle.steps.length, STEPS_MAX);
  const lines = names
    .slice(0, shownCount)
    .map((name, i) => `${name} is ${introduce(records, cycle.transactions[i]!)}.`);
  for (let i = 0; i < shownCount; i += 1) {
    const isLast = i === cycle.steps.length - 1;
    const pair = [names[i]!, names[(i + 1) % names.length]!] as const;
    const order = `${pair[0]} < ${pair[1]}, because ${reason(cycle.steps[i]!, pair, words)}`;
    lines.push(isLast ? `However, ${order}: a contradiction.` : `${order}.`);
  }
  if (shownCount < cycle.steps.length)
    lines.push(`... and ${cycle.steps.length - shownCount} more steps lead back to T1: a contradiction.`);
  return lines;
}

/** Describes a cycle in a single line, for verdicts that show several anomalies. */
export function describeCycleBriefly(records: TransactionRecords, cycle: Cycle, words: CycleWords): string {
  const names = cycle.transactions.map((row) => `entry ${eventIndex(records, row)}`);
  const steps = cycle.steps
    .slice(0, STEPS_MAX)
    .map((step, i) => `${names[i]} precedes ${names[i + 1]} (${reason(step, [names[i]!, names[i + 1]!], words)})`);
  const rest = cycle.steps.length > STEPS_MAX ? `; and ${cycle.steps.length - STEPS_MAX} more steps lead back` : "";
  return `${cycle.type}: ${steps.join("; ")}${rest}.`;
}

function introduce(records: TransactionRecords, row: number): string {
  const all = operationsOf(records, row);
  const operations = all.slice(0, 6).map(describeOperation);
  const more = all.length > 6 ? ", ..." : "";
  return `entry ${eventIndex(records, row)} of process ${records.process[row]}: ${operations.join(", ")}${more}`;
}

function describeOperation(operation: PlainJson): string {
  const [f, key, value] = operation as readonly [string, PlainJson, PlainJson];
  const verb = f === "r" ? "read" : f === "w" ? "wrote" : f;
  return `${verb} ${show(key)} ${value === null ? "as nothing" : show(value)}`;
}

function reason(step: Step, [from, to]: readonly [string, string], { wrote }: CycleWords): string {
  if (step.type === "realtime") return `${from} completed before ${to} was invoked`;
  if (step.type === "process") return `the same process ran ${from} first`;
  const key = `key ${show(step.key)}`;
  const value = step.value === null ? "the initial state" : show(step.value);
  if (step.type === "wr") return `${to} read ${value} in ${key}, which ${from} ${wrote}`;
  if (step.type === "ww")
    return `${from} ${wrote} ${value} to ${key} and ${to} ${wrote} ${show(step.valueNext)} after it`;
  const seen = step.value === null ? `${from} read ${key} in its initial state` : `${from} read ${key} up to ${value}`;
  return `${seen} and did not see ${show(step.valueNext)}, which ${to} ${wrote} next`;
}
