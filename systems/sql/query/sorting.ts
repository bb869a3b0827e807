/** Executes ORDER BY and DISTINCT. */
import type { Batches, Execution, Row } from "../execution.ts";
import { type Expression, evaluateAll, type Frame } from "../expressions/expression.ts";
import type { SortKey } from "../expressions/scope.ts";
import { batchesOf, keyOfRow, type Memory, mapFrames, sizeOfFrame, sizeOfRow } from "./batches.ts";

/** Maximum number of items that are sorted or merged between two checks for cancellation. */
const RUN_LENGTH = 4096;

/** Returns a comparator for rows whose leading values are the evaluated sort `keys`. */
export function comparatorOf(keys: readonly SortKey[]): (a: Row, b: Row) => number {
  return (a, b) => {
    for (let index = 0; index < keys.length; index++) {
      const x = a[index]!;
      const y = b[index]!;
      if (x === y) continue;
      const { expression, isDescending, isNullsFirst } = keys[index]!;
      if (x === null || y === null) return (x === null) === isNullsFirst ? -1 : 1;
      const order = expression.type.compare(x, y);
      if (order !== 0) return isDescending ? -order : order;
    }
    return 0;
  };
}

/** A stable merge sort that can be cancelled. */
export async function sort<Item>(
  items: Item[],
  compare: (a: Item, b: Item) => number,
  execution: Execution,
): Promise<Item[]> {
  if (items.length <= RUN_LENGTH) return items.sort(compare);
  const left = await sort(items.slice(0, items.length >> 1), compare, execution);
  const right = await sort(items.slice(items.length >> 1), compare, execution);
  for (let i = 0, j = 0; i + j < items.length; ) {
    const at = i + j;
    if (at % RUN_LENGTH === 0) await execution.checkpoint();
    items[at] = j === right.length || (i < left.length && compare(left[i]!, right[j]!) <= 0) ? left[i++]! : right[j++]!;
  }
  return items;
}

export function withKeys(frames: Batches<Frame>, expressions: readonly Expression[]): Batches<Frame> {
  return mapFrames<Frame>(frames, expressions, (frame) => {
    const keys = evaluateAll(expressions, frame);
    return keys instanceof Promise ? keys.then((ready) => ({ ...frame, keys: ready })) : { ...frame, keys };
  });
}

/**
 * Sorts frames by their evaluated keys. Only the first `limit` results are guaranteed: to bound memory, frames that
 * cannot be among them are discarded periodically.
 */
export async function* sorted(
  frames: Batches<Frame>,
  keys: readonly SortKey[],
  limit: number,
  memory: Memory,
): Batches<Frame> {
  const compareKeys = comparatorOf(keys);
  const compare = (a: Frame, b: Frame) => compareKeys(a.keys!, b.keys!);
  const { execution } = memory;
  const kept: Frame[] = [];
  for await (const batch of frames) {
    for (const frame of batch) {
      memory.charge(sizeOfFrame(frame));
      kept.push(frame);
    }
    if (kept.length < 2 * limit + RUN_LENGTH) continue;
    for (const dropped of (await sort(kept, compare, execution)).splice(limit)) memory.charge(-sizeOfFrame(dropped));
  }
  yield* batchesOf(await sort(kept, compare, execution), execution);
}

/**
 * Removes duplicates: keeps the first frame for each distinct value of `frame.keys`, considering only the keys from the
 * index `start` on.
 */
export function distinct(
  frames: Batches<Frame>,
  expressions: readonly Expression[],
  start: number,
  memory: Memory,
): Batches<Frame> {
  const seen = new Set<string>();
  return mapFrames(frames, [], (frame) => {
    const key = keyOfRow(expressions, frame.keys!, start);
    if (seen.has(key)) return null;
    memory.charge(sizeOfRow([key]));
    seen.add(key);
    return frame;
  });
}
