/**
 * Builds and explains the dependency edges between the transactions of a list-append history.
 *
 * The version order of a key is the elements of its longest read, followed by the appends that were never read, which
 * are unordered among themselves. The edges are:
 * - ww: from the writer of an element to the writer of the next.
 * - wr: from the writer of a read's last element to the reader.
 * - rw: from a reader to the writer of the next element.
 *
 * Elements whose writer is unknown or aborted are skipped, which does not change the order of the others. An append
 * that was never read has no successors, so an `info` transaction that was never observed lies on no cycle.
 */
import type { EdgeList } from "./edges.ts";
import { elementAt, type ListIndex, versionRead, writerAt } from "./list-index.ts";
import { APPEND, keyName, READ, scalarOf } from "./records.ts";
import { FAIL, RW, type Step, WR, WW } from "./types.ts";

export type ListGraph = {
  readonly index: ListIndex;
  /**
   * For each version, the first position at or after it whose writer is known and not aborted. The length of the key's
   * list if there is none.
   */
  readonly knownFrom: Int32Array;
  /** For each key, the last position in its list whose writer is known and not aborted, or -1 if there is none. */
  readonly lastKnown: Int32Array;
  /** For each key, the appends of `ok` and `info` transactions that are missing from its longest read. */
  readonly unread: ReadonlyMap<number, readonly number[]>;
};

export function addListEdges(index: ListIndex, edges: EdgeList): ListGraph {
  const keys = index.lengths.length;
  const knownFrom = new Int32Array(index.appendAt.length);
  const lastKnown = new Int32Array(keys).fill(-1);
  for (let key = 0; key < keys; key += 1) {
    const base = index.base[key]!;
    const length = index.lengths[key]!;
    let known = length;
    let knownWriter = -1;
    for (let position = length - 1; position >= 0; position -= 1) {
      const writer = writerAt(index, key, position);
      if (writer >= 0) {
        if (known === length) lastKnown[key] = position;
        else if (writer !== knownWriter) edges.add(writer, knownWriter, WW);
        known = position;
        knownWriter = writer;
      }
      knownFrom[base + position] = known;
    }
  }
  const graph = { index, knownFrom, lastKnown, unread: findUnread(index) };
  addReadEdges(graph, edges);
  return graph;
}

function addReadEdges({ index, knownFrom, lastKnown, unread }: ListGraph, edges: EdgeList): void {
  const { opCount, opKind, opKey, opRow } = index.records;
  const lastReaders = new Map<number, number[]>();
  for (let read = 0; read < opCount; read += 1) {
    if (opKind[read] !== READ) continue;
    const key = opKey[read]!;
    const row = opRow[read]!;
    const position = versionRead(index, read);
    if (position === -2) continue;
    if (position >= 0) {
      const writer = writerAt(index, key, position);
      if (writer >= 0 && writer !== row) edges.add(writer, row, WR);
    }
    const length = index.lengths[key]!;
    const next = position + 1 < length ? knownFrom[index.base[key]! + position + 1]! : length;
    if (next < length) {
      const writer = writerAt(index, key, next);
      if (writer !== row) edges.add(row, writer, RW);
    } else if (unread.has(key)) pushTo(lastReaders, key, row);
  }
  for (const [key, appends] of unread) {
    const writers = [...new Set(appends.map((append) => opRow[append]!))];
    if (lastKnown[key]! >= 0) edges.addAll([writerAt(index, key, lastKnown[key]!)], writers, WW);
    edges.addAll([...new Set(lastReaders.get(key) ?? [])], writers, RW);
  }
}

function pushTo<K>(lists: Map<K, number[]>, key: K, item: number): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

function findUnread(index: ListIndex): Map<number, number[]> {
  const { opCount, opKind, opKey, opRow, status } = index.records;
  const unread = new Map<number, number[]>();
  for (let op = 0; op < opCount; op += 1) {
    if (opKind[op] !== APPEND || index.positionOf[op]! >= 0 || status[opRow[op]!] === FAIL) continue;
    pushTo(unread, opKey[op]!, op);
  }
  return unread;
}

/**
 * Returns the key and values that cause the edge with this label from transaction `from` to `to`, or undefined if there
 * is no such edge.
 */
export function explainListEdge(graph: ListGraph, from: number, to: number, label: number): Step | undefined {
  if (label === WR) return explainRead(graph.index, from, to);
  if (label === WW) return explainWrite(graph, from, to);
  return label === RW ? explainAntiDependency(graph, from, to) : undefined;
}

function explainRead(index: ListIndex, from: number, to: number): Step | undefined {
  const { records } = index;
  for (let op = records.opsStart[to]!; op < records.opsEnd[to]!; op += 1) {
    if (records.opKind[op] !== READ) continue;
    const position = versionRead(index, op);
    const key = records.opKey[op]!;
    if (position < 0 || writerAt(index, key, position) !== from) continue;
    const append = index.appendAt[index.base[key]! + position]!;
    return stepBetween(index, { type: "wr", from: append, to: op, key: op, value: elementAt(index, key, position) });
  }
  return undefined;
}

function explainWrite(graph: ListGraph, from: number, to: number): Step | undefined {
  const { index } = graph;
  const { records } = index;
  for (let op = records.opsStart[to]!; op < records.opsEnd[to]!; op += 1) {
    if (records.opKind[op] !== APPEND) continue;
    const key = records.opKey[op]!;
    let before = index.positionOf[op]! < 0 ? graph.lastKnown[key]! : index.positionOf[op]! - 1;
    while (before >= 0 && writerAt(index, key, before) < 0) before -= 1;
    if (before < 0 || writerAt(index, key, before) !== from) continue;
    const append = index.appendAt[index.base[key]! + before]!;
    const step = stepBetween(index, {
      type: "ww",
      from: append,
      to: op,
      key: op,
      value: elementAt(index, key, before),
    });
    return { ...step, valueNext: scalarOf(records, op) };
  }
  return undefined;
}

function explainAntiDependency(graph: ListGraph, from: number, to: number): Step | undefined {
  const { index } = graph;
  const { records } = index;
  for (let op = records.opsStart[from]!; op < records.opsEnd[from]!; op += 1) {
    if (records.opKind[op] !== READ) continue;
    const key = records.opKey[op]!;
    const position = versionRead(index, op);
    const next = position === -2 ? -1 : nextWrite(graph, key, position, to);
    if (next < 0) continue;
    const value = position < 0 ? undefined : elementAt(index, key, position);
    return {
      ...stepBetween(index, { type: "rw", from: op, to: next, key: op, value }),
      valueNext: scalarOf(records, next),
    };
  }
  return undefined;
}

/**
 * Returns the append by `writer` that directly follows position `last` of the key's list, or -1 if the next append is
 * not by `writer`.
 */
function nextWrite(graph: ListGraph, key: number, last: number, writer: number): number {
  const { index } = graph;
  const length = index.lengths[key]!;
  const next = last + 1 < length ? graph.knownFrom[index.base[key]! + last + 1]! : length;
  if (next < length) return writerAt(index, key, next) === writer ? index.appendAt[index.base[key]! + next]! : -1;
  return graph.unread.get(key)?.find((append) => index.records.opRow[append] === writer) ?? -1;
}

type Between = {
  readonly type: Step["type"];
  /** The micro-operation of the first transaction. `to` is that of the second, and `key` is either of the two. */
  readonly from: number;
  readonly to: number;
  readonly key: number;
  /** The value code of the element that identifies the version, or undefined for the empty list. */
  readonly value: number | undefined;
};

function stepBetween({ records }: ListIndex, { type, from, to, key, value }: Between): Step {
  return {
    type,
    key: keyName(records, key),
    value: value === undefined ? null : records.values.decode(value),
    from: from - records.opsStart[records.opRow[from]!]!,
    to: to - records.opsStart[records.opRow[to]!]!,
  };
}
