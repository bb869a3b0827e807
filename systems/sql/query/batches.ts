/** Operations on asynchronous streams of row batches, and the accounting of their memory. */
import type { Batches, Cursor, Execution, Row } from "../execution.ts";
import { type Expression, evaluateAll, type Frame } from "../expressions/expression.ts";
import type { Query } from "../expressions/scope.ts";
import { reportRead } from "../row-access.ts";
import { sizeOfValue, TYPES } from "../types/index.ts";

const BATCH_SIZE = 256;
/** Estimated memory in bytes for the objects that hold a buffered row, in addition to its values. */
const ROW_OVERHEAD = 100;

export function sizeOfRow(row: Row): number {
  return row.reduce<number>((sum, value) => sum + sizeOfValue(value), ROW_OVERHEAD);
}

export function sizeOfFrame({ records, aggregates = [], keys = [] }: Frame): number {
  return records.reduce((sum, found) => sum + (found ? sizeOfRow(found.row) : 0), sizeOfRow([...aggregates, ...keys]));
}

/**
 * Tracks the memory that one run of a query charges to its statement, so that all of it can be released when the run
 * ends.
 */
export class Memory {
  readonly execution: Execution;
  private bytes = 0;

  constructor(execution: Execution) {
    this.execution = execution;
  }

  charge(bytes: number): void {
    this.bytes += bytes;
    this.execution.charge(bytes);
  }

  /**
   * Charges `bytes` and returns true, or charges nothing and returns false if the statement would exceed its memory
   * limit.
   */
  tryCharge(bytes: number): boolean {
    try {
      this.charge(bytes);
      return true;
    } catch {
      this.charge(-bytes);
      return false;
    }
  }

  release(): void {
    if (this.bytes !== 0) this.charge(-this.bytes);
  }
}

export async function* batchesOf<Item>(items: Iterable<Item>, execution: Execution): Batches<Item> {
  let batch: Item[] = [];
  for (const item of items) {
    if (batch.push(item) < BATCH_SIZE) continue;
    await execution.checkpoint();
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

export async function* batchesOfCursor(cursor: Cursor): Batches<Row> {
  for (let batch = await cursor.next(); batch !== null; batch = await cursor.next()) yield batch;
}

/**
 * Reads rows into an array, and charges their memory to the statement. Stops after the batch in which the count reaches
 * `limit`.
 */
export async function collect(batches: Batches<Row>, execution: Execution, limit: number = Infinity): Promise<Row[]> {
  const rows: Row[] = [];
  for await (const batch of batches) {
    for (const row of batch) {
      execution.charge(sizeOfRow(row));
      rows.push(row);
    }
    if (rows.length >= limit) break;
  }
  return rows;
}

/**
 * True if all conditions from the index `start` on are true for `frame`. Evaluation stops at the first condition that
 * is false or null.
 */
export function passes(conditions: readonly Expression[], frame: Frame, start = 0): boolean | Promise<boolean> {
  for (let index = start; index < conditions.length; index++) {
    const value = conditions[index]!.evaluate(frame);
    if (value instanceof Promise) return value.then((ready) => ready === true && passes(conditions, frame, index + 1));
    if (value !== true) return false;
  }
  return true;
}

/**
 * Applies `map` to each frame, and drops null results. If any of `expressions` is volatile or asynchronous (such as a
 * subquery), frames are mapped one at a time, and only when the consumer requests them.
 */
export async function* mapFrames<Item>(
  frames: Batches<Frame>,
  expressions: readonly Expression[],
  map: (frame: Frame) => Item | null | Promise<Item | null>,
): Batches<Item> {
  const isSingly = expressions.some(({ isAsync, volatility }) => isAsync || volatility === "volatile");
  for await (const batch of frames) {
    const items: Item[] = [];
    for (const frame of batch) {
      if (!isSingly) {
        const item = map(frame) as Item | null;
        if (item !== null) items.push(item);
        continue;
      }
      await frame.execution.checkpoint();
      const item = await map(frame);
      if (item !== null) yield [item];
    }
    if (items.length > 0) yield items;
  }
}

export function filtered(frames: Batches<Frame>, conditions: readonly Expression[]): Batches<Frame> {
  if (conditions.length === 0) return frames;
  return mapFrames(frames, conditions, (frame) => {
    const result = passes(conditions, frame);
    return result instanceof Promise ? result.then((isKept) => (isKept ? frame : null)) : result ? frame : null;
  });
}

/**
 * Runs a query and evaluates `outputs` for each row. `outputs` are the query's own outputs, or casts of them. `outer`
 * is the frame of the enclosing query level.
 */
export function rowsOf(query: Query, outputs: readonly Expression[], outer: Frame, wanted?: number): Batches<Row> {
  return mapFrames<Row>(query.frames(outer, wanted), outputs, (frame) => {
    if (frame.execution.onAccess) reportRead(frame, query.scope, outputs);
    return evaluateAll(outputs, frame);
  });
}

export async function* sliced<Item>(batches: Batches<Item>, offset: number, limit: number): Batches<Item> {
  let seen = 0;
  for await (const batch of batches) {
    const part = batch.slice(Math.max(offset - seen, 0), offset + limit - seen);
    seen += batch.length;
    if (part.length > 0) yield part;
    if (seen >= offset + limit) return;
  }
}

/**
 * Returns a hash key for a row's values, starting at `start`. Two rows have the same key if they are equal in the sense
 * of DISTINCT, where nulls equal each other.
 */
export function keyOfRow(expressions: readonly Expression[], values: Row, start = 0): string {
  let key = "";
  for (let index = 0; index < expressions.length; index++) {
    const value = values[start + index]!;
    key += value === null ? "\0" : `\x01${expressions[index]!.type.key(value)}`;
  }
  return key;
}

/** A key of a hash table in memory. */
export type HashKey = string | number;

/**
 * Returns the hash table key of a row. It is `keyOfRow`, except that a single integer is returned as a number, which is
 * several times as fast to look up.
 */
export function hashKeyOf(expressions: readonly Expression[], values: Row): HashKey {
  const type = expressions.length === 1 && values[0] !== null ? expressions[0]!.type : null;
  const isInteger = type === TYPES.int4 || type === TYPES.int8 || type === TYPES.int2;
  return isInteger && Number.isSafeInteger(Number(values[0])) ? Number(values[0]) : keyOfRow(expressions, values);
}

export function sizeOfKey(key: HashKey): number {
  return typeof key === "string" ? key.length : 8;
}
