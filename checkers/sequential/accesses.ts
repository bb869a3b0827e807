/** Converts register operations to accesses with numbered keys and values, for the check of sequential consistency. */
import type { Operation, PlainJson } from "../history.ts";
import { casArgument, isRead, isWrite, writtenBy } from "../linearizability/models/register.ts";
import { keyOfValue } from "../values.ts";

/** The value of an access's `needs`, `excludes` or `writes` if it has no such condition or effect. */
export const NONE = -1;

/**
 * An operation's condition and effect on one key. Values are numbered per key, so 1 in key x and 1 in key y have
 * different numbers.
 */
export type Access = {
  readonly operation: Operation;
  readonly key: number;
  /** The value that the key must hold for this operation to be legal, or NONE. */
  readonly needs: number;
  /** The value that the key must not hold, for a compare-and-set whose comparison failed. Otherwise NONE. */
  readonly excludes: number;
  readonly writes: number;
};

export type Accesses = {
  /** The completed operations of each process, in program order. */
  readonly processes: readonly (readonly Access[])[];
  /**
   * The writes with an unknown outcome. Each may take effect at any time after its process's first `after` operations,
   * or never.
   */
  readonly pending: readonly { readonly access: Access; readonly process: number; readonly after: number }[];
  /** For each key, the number of its initial value. */
  readonly initial: readonly number[];
  /** For each value number, the original value in the history. */
  readonly values: readonly PlainJson[];
  /** For each value number, how many completed or pending operations write that value. */
  readonly writerCounts: Int32Array;
};

/**
 * Converts register operations to numbered accesses. They must be in order of invocation, and already validated by a
 * register model.
 */
export function accessesOf(operations: readonly Operation[], init: PlainJson): Accesses {
  const keys = new Map<string, number>();
  const numbers = new Map<string, number>();
  const processNumbers = new Map<number, number>();
  const values: PlainJson[] = [];
  const initial: number[] = [];
  const processes: Access[][] = [];
  const pending: Accesses["pending"][number][] = [];
  const written: number[] = [];
  for (const operation of operations) {
    const key = numberIn(keys, operation.key ?? "");
    const numberOf = (value: PlainJson): number => {
      const number = numberIn(numbers, `${key} ${keyOfValue(value)}`);
      values[number] = value;
      return number;
    };
    initial[key] ??= numberOf(init);
    const access = accessOf(operation, key, numberOf);
    const process = numberIn(processNumbers, operation.process);
    processes[process] ??= [];
    if (access.writes !== NONE) written.push(access.writes);
    if (!operation.isPending) processes[process].push(access);
    else if (access.writes !== NONE) pending.push({ access, process, after: processes[process].length });
  }
  const writerCounts = new Int32Array(values.length);
  for (const value of written) writerCounts[value]! += 1;
  return { processes, pending, initial, values, writerCounts };
}

function accessOf(operation: Operation, key: number, numberOf: (value: PlainJson) => number): Access {
  const blank = { operation, key, needs: NONE, excludes: NONE, writes: NONE };
  if (isRead(operation)) return { ...blank, needs: numberOf(operation.output) };
  if (isWrite(operation)) return { ...blank, writes: numberOf(writtenBy(operation)) };
  const [from, to] = casArgument(operation).map(numberOf) as [number, number];
  if (!operation.isPending && operation.output === false) return { ...blank, excludes: from };
  return { ...blank, needs: from, writes: from === to ? NONE : to };
}

function numberIn<K>(numbers: Map<K, number>, name: K): number {
  if (!numbers.has(name)) numbers.set(name, numbers.size);
  return numbers.get(name)!;
}
