/** Operations on registers as the checks of sequential consistency need them: keys and values are numbered. */
import type { Operation, PlainJson } from "../history.ts";
import { casArgument, isRead, isWrite, writtenBy } from "../linearizability/models/register.ts";
import { keyOfValue } from "../values.ts";

/** In an access: no condition, or no write. */
export const NONE = -1;

/** A value is numbered together with its key: 1 in key x and 1 in key y are different values. */
export type Access = {
  readonly operation: Operation;
  readonly key: number;
  /** The value that the key must hold. */
  readonly needs: number;
  /** The value that the key must not hold: a compare-and-set that compared unequal. */
  readonly excludes: number;
  readonly writes: number;
};

export type Accesses = {
  /** The completed operations of each process, in its order. */
  readonly processes: readonly (readonly Access[])[];
  /** Writes with an unknown outcome. Each may take effect once its process has done `after` operations, or never. */
  readonly pending: readonly { readonly access: Access; readonly process: number; readonly after: number }[];
  /** By key: its value before the first operation. */
  readonly initial: readonly number[];
  /** By number: the value as the history has it. */
  readonly values: readonly PlainJson[];
  /** By number: how many operations, completed or pending, write the value. */
  readonly writerCounts: Int32Array;
};

/** `operations` are in order of invocation, and their shapes have been checked by a register model. */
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
