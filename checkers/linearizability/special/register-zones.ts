/**
 * Checks a register whose written values are all distinct, by the zone method, in O(n log n).
 *
 * The method is from Gibbons and Korach, "Testing shared memories" (SIAM J. Comput. 26(4), 1997), in the form of Golab,
 * Li and Shah, "Analyzing consistency properties for fun and profit" (PODC 2011). The operations on one value form a
 * cluster. If its first return precedes its last call, the register must hold the value between them (a forward zone).
 * Otherwise all its operations can take effect at one instant between the two (a backward zone). A history is
 * linearizable exactly when each read has a write, no read returned before its write was called, no two forward zones
 * overlap, and no backward zone lies within a forward one. The initial value counts as a write before all operations.
 *
 * A pending write is dropped unless it was read. The method does not apply to compare-and-set, to a value written
 * twice, or to a write of the initial value.
 */
import { type Operation, type PlainJson, show } from "../../history.ts";
import { isRead, isWrite, writtenBy } from "../models/register.ts";
import { isSameValue, keyOfValue } from "../../values.ts";
import {
  contradiction,
  nameOf,
  orderByPoint,
  type OrderPoint,
  type Special,
  type SpecialResult,
  unsuited,
} from "./special.ts";

type Cluster = {
  readonly value: PlainJson;
  /** The write of this value, or undefined for the initial value. */
  readonly write: Operation | undefined;
  readonly reads: Operation[];
  /** The earliest return among the operations on this value; -1 for the initial value. */
  first: number;
  firstOperation: Operation | undefined;
  /** The latest call among the operations on this value. */
  last: number;
  lastOperation: Operation | undefined;
};

export function registerZones(init: PlainJson): Special {
  return { name: "zones", check: (operations) => checkZones(operations, init), replay: (order) => replay(order, init) };
}

function checkZones(operations: readonly Operation[], init: PlainJson): SpecialResult {
  const clusters = new Map<string | number, Cluster>();
  clusters.set(keyOfValue(init), makeCluster(init, undefined));
  for (const operation of operations) {
    if (isRead(operation)) continue;
    if (!isWrite(operation)) return unsuited(`${operation.f} is not a plain write`);
    const value = writtenBy(operation);
    const key = keyOfValue(value);
    if (clusters.has(key)) return unsuited(`the value ${show(value)} is written twice, or is the initial one`);
    clusters.set(key, makeCluster(value, operation));
  }
  for (const operation of operations) {
    if (!isRead(operation) || operation.isPending) continue;
    const cluster = clusters.get(keyOfValue(operation.output));
    if (cluster === undefined) return unwritten(operation);
    if (cluster.write !== undefined && operation.return < cluster.write.call) return tooEarly(operation, cluster.write);
    addRead(cluster, operation);
  }
  // Drop pending writes that were never read, since they may not have happened.
  const live = [...clusters.values()].filter(
    (cluster) => cluster.write?.isPending !== true || cluster.reads.length > 0,
  );
  return arrange(live);
}

function makeCluster(value: PlainJson, write: Operation | undefined): Cluster {
  return {
    value,
    write,
    reads: [],
    first: write === undefined ? -1 : write.return,
    firstOperation: write,
    last: write === undefined ? -1 : write.call,
    lastOperation: write,
  };
}

function addRead(cluster: Cluster, read: Operation): void {
  cluster.reads.push(read);
  if (read.return < cluster.first) {
    cluster.first = read.return;
    cluster.firstOperation = read;
  }
  if (read.call > cluster.last) {
    cluster.last = read.call;
    cluster.lastOperation = read;
  }
}

/**
 * Builds a linearization: orders the forward zones by time, and places each backward zone at an instant outside them.
 * Returns a violation if that is impossible.
 */
function arrange(clusters: readonly Cluster[]): SpecialResult {
  const forward = clusters.filter((cluster) => cluster.first < cluster.last);
  forward.sort((left, right) => left.first - right.first);
  for (let i = 1; i < forward.length; i += 1) {
    if (forward[i]!.first < forward[i - 1]!.last) return overlap(forward[i - 1]!, forward[i]!);
  }
  const placed: OrderPoint[] = forward.map((cluster) => place(cluster, cluster.first));
  for (const cluster of clusters) {
    if (cluster.first < cluster.last) continue;
    const around = lastStartingBefore(forward, cluster.last);
    if (around === undefined || around.last < cluster.last) placed.push(place(cluster, cluster.last));
    else if (around.last < cluster.first) placed.push(place(cluster, around.last));
    else return enclosed(cluster, around);
  }
  return { kind: "valid", order: orderByPoint(placed) };
}

/**
 * Places a value's operations at one point: the write first, then the reads by invocation. At equal points, a forward
 * zone precedes a backward one.
 */
function place(cluster: Cluster, point: number): OrderPoint {
  const reads = cluster.reads.sort((left, right) => left.call - right.call);
  const operations = cluster.write === undefined ? reads : [cluster.write, ...reads];
  return { point, tie: cluster.first < cluster.last ? 0 : 1, operations };
}

function lastStartingBefore(forward: readonly Cluster[], time: number): Cluster | undefined {
  let low = 0;
  let high = forward.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (forward[middle]!.first < time) low = middle + 1;
    else high = middle;
  }
  return forward[low - 1];
}

function unwritten(read: Operation): SpecialResult {
  return contradiction([`${nameOf(read)} read ${show(read.output)}, which no operation wrote`], [read]);
}

function tooEarly(read: Operation, write: Operation): SpecialResult {
  const value = show(read.output);
  return contradiction(
    [
      `${nameOf(read)} read ${value} and returned at entry ${read.return}`,
      `the only write of ${value} (${nameOf(write)}) was called later, at entry ${write.call}`,
    ],
    [read, write],
  );
}

/**
 * The message for both violations, overlapping zones and one zone within another, so that they count as one anomaly.
 */
const TWO_VALUES = "the register would have to hold two values at once";

function overlap(left: Cluster, right: Cluster): SpecialResult {
  return contradiction(
    [TWO_VALUES, hold(left), hold(right)],
    [left.write, left.firstOperation, left.lastOperation, right.write, right.firstOperation, right.lastOperation],
  );
}

function enclosed(inner: Cluster, outer: Cluster): SpecialResult {
  const from = `from entry ${inner.last} to ${inner.first}`;
  return contradiction(
    [
      TWO_VALUES,
      `the value ${show(inner.value)} was written and read only while the register held ${show(outer.value)}`,
      hold(outer),
      `the operations on ${show(inner.value)} require that value at some point ${from}`,
    ],
    [inner.write, inner.firstOperation, inner.lastOperation, outer.write, outer.firstOperation, outer.lastOperation],
  );
}

function hold(cluster: Cluster): string {
  const { firstOperation, lastOperation } = cluster;
  const since =
    firstOperation === undefined ? "the beginning" : `entry ${cluster.first} (${nameOf(firstOperation)} returned)`;
  const until = lastOperation === undefined ? "" : ` (${nameOf(lastOperation)} was called)`;
  return `it must have held ${show(cluster.value)} from ${since} to entry ${cluster.last}${until}`;
}

function replay(order: readonly Operation[], init: PlainJson): string | undefined {
  let state = init;
  for (const operation of order) {
    if (isWrite(operation)) state = writtenBy(operation);
    else if (!isSameValue(state, operation.output)) return `operation ${operation.id} read ${show(operation.output)}`;
  }
  return undefined;
}
