/**
 * Executes window functions. Only the default window frame is supported: from the start of the partition to the last
 * peer of the current row.
 */
import type { Batches, Row } from "../execution.ts";
import { evaluateAll, type Frame } from "../expressions/expression.ts";
import type { WindowCall } from "../expressions/scope.ts";
import type { Value } from "../types/index.ts";
import { batchesOf, type Memory, sizeOfFrame, sizeOfRow } from "./batches.ts";
import { comparatorOf, sort } from "./sorting.ts";

type Entry = { readonly frame: Frame & { readonly windows: Value[] }; keys: Row };

/** Splits sorted entries into runs that compare as equal. */
function* runsOf(entries: readonly Entry[], compare: (a: Row, b: Row) => number): Iterable<Entry[]> {
  for (let start = 0, end = 1; start < entries.length; start = end++) {
    while (end < entries.length && compare(entries[start]!.keys, entries[end]!.keys) === 0) end++;
    yield entries.slice(start, end);
  }
}

/**
 * Evaluates one window call: sorts the entries by its partition and order keys, and appends its result to each entry's
 * `frame.windows`.
 */
async function compute(entries: Entry[], call: WindowCall, { execution }: Memory): Promise<void> {
  const { name, partition, order, aggregate, inputs, filter } = call;
  const keys = [...partition, ...order];
  const expressions = keys.map(({ expression }) => expression);
  for await (const batch of batchesOf(entries, execution))
    for (const entry of batch) entry.keys = await evaluateAll(expressions, entry.frame);
  const compare = comparatorOf(keys);
  await sort(entries, (a, b) => compare(a.keys, b.keys), execution);
  for (const members of runsOf(entries, comparatorOf(partition))) {
    const accumulator = aggregate?.start(execution.environment.zoneUs);
    let rows = 0;
    let ranks = 0;
    for (const peers of runsOf(members, compare)) {
      for await (const batch of batchesOf(peers, execution)) {
        await execution.checkpoint();
        for (const { frame } of batch)
          if (filter === null || (await filter.evaluate(frame)) === true)
            accumulator?.add(await evaluateAll(inputs, frame));
      }
      ranks++;
      const shared = accumulator ? accumulator.result() : BigInt(name === "rank" ? rows + 1 : ranks);
      for (const { frame } of peers) {
        rows++;
        frame.windows.push(name === "row_number" ? BigInt(rows) : shared);
      }
    }
  }
}

export async function* windowed(frames: Batches<Frame>, calls: readonly WindowCall[], memory: Memory): Batches<Frame> {
  const entries: Entry[] = [];
  for await (const batch of frames) {
    for (const frame of batch) {
      memory.charge(sizeOfFrame(frame) + calls.length * sizeOfRow([]));
      entries.push({ frame: { ...frame, windows: [] }, keys: [] });
    }
  }
  for (const call of calls) await compute(entries, call, memory);
  for await (const batch of batchesOf(entries, memory.execution)) yield batch.map(({ frame }) => frame);
}
