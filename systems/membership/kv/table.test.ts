/** The table's order, its sorted keys, the comparison of ranges and the limits of pages, each beside a plain oracle. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Clock } from "../../crdt/causal/clock.ts";
import type { KvEntry } from "./entry.ts";
import { entropyCodec } from "./message.ts";
import { BURST_BYTES, burstOf, DATAGRAM_BYTES_MAX, takePage } from "./pages.ts";
import { Comparison } from "./range-hashes.ts";
import { EntryTable } from "./table.ts";

function entryOf(key: string, counter: number, size = 0): KvEntry {
  return { key, clock: Clock.of([{ actor: `n${counter % 3}#1`, counter }]), bytes: new Uint8Array(size) };
}

function tableOf(entries: readonly KvEntry[]): EntryTable {
  const table = new EntryTable();
  for (const entry of entries) table.put(entry);
  return table;
}

function compared(mine: EntryTable, theirs: EntryTable): Comparison {
  const comparison = new Comparison(mine.hashes);
  while (!comparison.isDone) comparison.advance(theirs.hashes.differing(comparison.question()));
  return comparison;
}

const key = fc.string({ unit: fc.constantFrom("a", "b", "/", "é", "😀", "\uffff"), maxLength: 4 });

test("a table lists what a log of all changes does, and keeps its hashes current", () => {
  const batches = fc.array(fc.tuple(fc.array(key, { maxLength: 150, size: "max" }), key, fc.nat(300)));
  fc.assert(
    fc.property(batches, (steps) => {
      const table = new EntryTable();
      const log: KvEntry[] = [];
      for (const [keys, prefix, change] of steps) {
        for (const name of keys) {
          log.push(entryOf(name, log.length + 1));
          table.put(log.at(-1)!);
        }
        const last = new Map(log.map((entry) => [entry.key, entry]));
        const current = (entries: KvEntry[]) => entries.filter((entry) => last.get(entry.key) === entry);
        const names = (entries: KvEntry[]) => entries.map((entry) => entry.key);
        expect(names(table.changedAfter(change))).toEqual(names(current(log.slice(change))));
        expect(names(table.unchangedSince(change))).toEqual(names(current(log.slice(0, change))));
        expect(table.keys(prefix)).toEqual([...last.keys()].filter((name) => name.startsWith(prefix)).sort());
        expect(table.hashes.of(0)).toBe(tableOf([...last.values()]).hashes.of(0));
      }
    }),
    { numRuns: 30 },
  );
});

test("a comparison selects every entry that differs, and few others", () => {
  const common = Array.from({ length: 3_000 }, (_, i) => entryOf(`key-${i}`, 1));
  const changes = fc.array(fc.tuple(fc.nat(3_500), fc.constantFrom(2, 3, 4, 2 ** 32 + 3)), { maxLength: 40 });
  fc.assert(
    fc.property(changes, changes, (ours, others) => {
      const [mine, theirs] = [ours, others].map((side) =>
        tableOf([...common, ...side.map(([i, counter]) => entryOf(`key-${i}`, counter))]),
      ) as [EntryTable, EntryTable];
      const selected = new Set(compared(mine, theirs).select(mine.entries()));
      const differing = mine.entries().filter((entry) => theirs.get(entry.key)?.clock.equals(entry.clock) !== true);
      expect(differing.filter((entry) => !selected.has(entry))).toEqual([]);
      expect(selected.size).toBeLessThanOrEqual(8 * (ours.length + others.length));
    }),
    { numRuns: 20 },
  );
  expect(compared(tableOf(common), new EntryTable()).select(common)).toHaveLength(common.length);
});

test("pages and bursts keep their order and their limits", () => {
  const sizes = fc.array(fc.oneof(fc.nat(200), fc.nat(30_000)), { minLength: 1, maxLength: 100, size: "max" });
  fc.assert(
    fc.property(sizes, (lengths) => {
      const entries = lengths.map((length, i) => entryOf("é".repeat(length >> 3), i + 1, length + 1));
      const remaining = [...entries];
      const keys = takePage(remaining, 256);
      expect([...remaining, ...keys.toReversed()].every(({ clock }, i) => clock === entries[i]!.clock)).toBe(true);
      expect(remaining.length + keys.length).toBe(entries.length);
      const page = entropyCodec.encode({ type: "page", boot: 1, walk: 1, page: 1, keys });
      expect(page.length).toBeLessThan(DATAGRAM_BYTES_MAX.value + 16);
      const datagrams = burstOf(entries, true);
      const sent = datagrams.flat();
      const sizeOf = (values: Uint8Array[]) => values.reduce((sum, { length }) => sum + length, 0);
      expect(sent.every((bytes, i) => bytes === entries[i]!.bytes)).toBe(true);
      expect(sizeOf(sent.slice(0, -1))).toBeLessThan(BURST_BYTES.value);
      expect(sent.length === entries.length || sizeOf(sent) >= BURST_BYTES.value).toBe(true);
      expect(datagrams.filter((values) => values.length > 1 && sizeOf(values) > DATAGRAM_BYTES_MAX.value)).toEqual([]);
    }),
    { numRuns: 30 },
  );
});
