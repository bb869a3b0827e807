/** Property tests of the packed pages and of the cache. */
import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { arrayOfBytes, bytesOfArray } from "../kit/byte-string.ts";
import { Cache } from "./cache.ts";
import { type BlinkHost, Context } from "./context.ts";
import { settingsOf } from "./options.ts";
import { applyDeltas, buildPage, cutsOf, rootShape, separatorAt } from "./page-builder.ts";
import { Page } from "./page.ts";
import { newDelta } from "./record.ts";

const context = new Context({ sometimes: () => {} } as unknown as BlinkHost, "/", settingsOf({}));

function drawBytes(random: Random, lengthMax: number): string {
  return Array.from({ length: random.below(lengthMax + 1) }, () => random.pick(["\0", "a", "\xff"])).join("");
}

test("a page with deltas agrees with a map, and its separators divide its keys", () => {
  const random = new Random("1", "pages");
  const model = new Map<string, string>();
  let page = new Page(1, 0, buildPage(context, rootShape(1, 0), []));
  for (let round = 0; round < 100; round++) {
    const deltas = Array.from({ length: random.between(1, 12) }, () => {
      const [key, value] = [drawBytes(random, 3), random.chance(400_000) ? null : drawBytes(random, 30)];
      if (value === null) model.delete(key);
      else model.set(key, value);
      return newDelta(context, 1, arrayOfBytes(key), value === null ? null : arrayOfBytes(value));
    });
    page = new Page(1, 0, applyDeltas(context, page, deltas.reverse()));
    const entries = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
    expect(page.copyEntries(0, page.count).map((entry) => entry.map(bytesOfArray))).toEqual(entries);
    const probe = drawBytes(random, 4);
    expect(page.rank(arrayOfBytes(probe))).toBe(entries.filter(([key]) => key < probe).length);
    const cuts = cutsOf(page, 100);
    expect(cuts.length > 0).toBe(page.size > 100);
    for (const cut of cuts) {
      const separator = bytesOfArray(separatorAt(page, cut));
      expect(entries[cut - 1]![0] < separator && separator <= entries[cut]![0]).toBe(true);
    }
  }
});

test("the cache rations leaves only while they would push out deltas", () => {
  const cache = new Cache(1_000);
  const admitted = (): number => Array.from({ length: 32 }).filter(() => cache.admitsLeaf()).length;
  const add = (record: Uint8Array): void => {
    for (let i = 0; i < 50; i++) cache.add(record, 0);
  };
  add(newDelta(context, 1, arrayOfBytes("key"), null));
  expect(admitted()).toBe(2);
  add(buildPage(context, rootShape(1, 0), []));
  expect(admitted()).toBe(32);
});

test("the cache returns a record unchanged for as long as it says that it has it", () => {
  const random = new Random("1", "cache");
  const cache = new Cache(1_000);
  const items: { position: number; bytes: string }[] = [];
  for (let i = 0; i < 500; i++) {
    const old = items.at(-random.between(1, 25));
    const isMoved = old !== undefined && cache.has(old.position) && random.chance(300_000);
    const record = isMoved ? cache.get(old.position) : newDelta(context, i, arrayOfBytes(drawBytes(random, 60)), null);
    const bytes = bytesOfArray(record);
    items.push({ position: cache.add(record, 0), bytes });
    const held = items.filter(({ position }) => cache.has(position));
    expect(held.map(({ position }) => bytesOfArray(cache.get(position)))).toEqual(held.map((item) => item.bytes));
    expect(held.length).toBeGreaterThanOrEqual(Math.min(items.length, 10));
  }
  expect(cache.has(cache.add(new Uint8Array(300), 0))).toBe(false);
});
