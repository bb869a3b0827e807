import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { contains, type Span, spanOf } from "../ranges/keys.ts";
import { ReadSet } from "./read-set.ts";
import { TimestampCache } from "./timestamp-cache.ts";
import { WriteBuffer } from "./write-buffer.ts";

const KEYS = [..."abcdefgh"];

function drawSpan(random: Random): Span {
  const start = random.pick(KEYS);
  return random.chance(600_000)
    ? spanOf(start)
    : { start, end: random.pick([null, ...KEYS.filter((key) => key > start)]) };
}

test.each([1, 3, 1_000])("a cache of %i entries lets no write go below another transaction's read", (entriesMax) => {
  const random = new Random(`${entriesMax}`, "cache");
  for (let round = 0; round < 100; round++) {
    const cache = new TimestampCache(2, entriesMax);
    const reads = Array.from({ length: 10 }, () => ({
      span: drawSpan(random),
      at: random.between(1, 9),
      txn: random.pick(["s", "t"]),
    }));
    for (const { span, at, txn } of reads) cache.add(span, at, txn);
    const highest = (key: string, txn: string): number =>
      Math.max(0, ...reads.filter((read) => read.txn === txn && contains(read.span, key)).map(({ at }) => at));
    for (const key of KEYS) {
      const lowestWrite = cache.highestRead(key, "s") + 1;
      const needed = Math.max(3, highest(key, "t") + 1, highest(key, "s"));
      if (entriesMax === 1_000) expect(lowestWrite).toBe(needed);
      else expect(lowestWrite).toBeGreaterThanOrEqual(needed);
    }
  }
});

test.each([1, 30, 1_000])("a read set of %i bytes holds all that was read, in separate ascending spans", (bytesMax) => {
  const random = new Random(`${bytesMax}`, "reads");
  for (let round = 0; round < 100; round++) {
    const set = new ReadSet(bytesMax);
    const added = Array.from({ length: random.between(1, 6) }, () => drawSpan(random));
    for (const span of added) set.add(span);
    const spans = set.spans();
    const keysIn = (list: Span[]): string[] => KEYS.filter((key) => list.some((span) => contains(span, key)));
    expect(keysIn(spans)).toEqual(bytesMax === 1_000 ? keysIn(added) : expect.arrayContaining(keysIn(added)));
    expect(spans.every(({ start }, i) => i === 0 || (spans[i - 1]!.end ?? "~") < start)).toBe(true);
    if (bytesMax === 1) expect(spans).toHaveLength(1);
  }
});

test("a write buffer shows each epoch its earlier writes, in order, across rollbacks", () => {
  const random = new Random("1", "buffer");
  const drawKey = (): string => random.pick(KEYS) + random.below(30);
  const buffer = new WriteBuffer();
  let log: { key: string; value: string; epoch: number }[] = [];
  let epoch = 0;
  for (let turn = 0; turn < 1_500; turn++) {
    const write = { key: drawKey(), value: `${turn}`, epoch };
    buffer.set(write.key, write.value, null);
    log.push(write);
    if (random.chance(100_000)) epoch = buffer.mark();
    const before = random.between(Math.max(0, epoch - 8), epoch + 1);
    const earlier = (): typeof log => log.filter((each) => each.epoch < before);
    if (random.chance(10_000)) {
      buffer.rollBack(before);
      log = earlier();
    }
    if (!random.chance(100_000)) continue;
    const span = { start: drawKey(), end: random.pick([null, drawKey()]) };
    const wanted = new Map(earlier().map(({ key, value }) => [key, value]));
    const found = buffer.within(span, before).map(({ key, value }) => [key, value]);
    expect(found).toEqual([...wanted].filter(([key]) => contains(span, key)).sort(([a], [b]) => (a < b ? -1 : 1)));
  }
});
