/** The contract of `Store`, which both engines must meet on the real disk. */
import * as fs from "node:fs";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { open as openBlink } from "../../systems/blink/node/index.ts";
import { open as openLsm } from "../../systems/lsm/node/index.ts";
import { BlinkLevel, LsmLevel } from "../../systems/storage/level/index.ts";
import { ENGINES, filesIn, freshDirectory, SMALL } from "./engines.fixture.ts";

const text = (bytes) => (bytes === undefined ? undefined : Buffer.from(bytes).toString("latin1"));
const bytes = (key) => Buffer.from(key, "latin1");

async function entries(store, range) {
  const found = [];
  for await (const [key, value] of store.iterator(range)) found.push([text(key), text(value)]);
  return found;
}

async function fill(store, count) {
  const expected = Array.from({ length: count }, (_, i) => [`key-${`${i}`.padStart(5, "0")}`, `value-${i}-`.repeat(5)]);
  for (let at = 0; at < count; at += 20)
    await store.write(expected.slice(at, at + 20).map(([key, value]) => ({ key, value })));
  return expected;
}

describe.each(ENGINES)("%s", (name) => {
  const open = (directory, options = SMALL[name]) => ({ lsm: openLsm, blink: openBlink })[name](directory, options);

  test("agrees with a sorted map through writes, scans and reopenings", async () => {
    const key = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff"), minLength: 1, maxLength: 4 });
    const value = fc.option(
      fc.nat(300).map((length) => "v".repeat(length)),
      { freq: 4 },
    );
    const range = fc.record({ gt: key, gte: key, lt: key, lte: key }, { requiredKeys: [] });
    const step = fc.record({
      batch: fc.array(fc.tuple(key, value), { maxLength: 30 }),
      key,
      range,
      reverse: fc.boolean(),
      reopens: fc.nat(14),
    });
    const property = fc.asyncProperty(fc.array(step, { minLength: 20, maxLength: 40 }), async (steps) => {
      const directory = freshDirectory();
      const model = new Map();
      let store = await open(directory);
      for (const { batch, key, range, reverse, reopens } of steps) {
        await store.write(batch.map(([key, value]) => ({ key: bytes(key), value })));
        for (const [key, value] of batch) value === null ? model.delete(key) : model.set(key, value);
        if (reopens === 0) store = await store.close().then(() => open(directory));
        expect(text(await store.get(bytes(key)))).toBe(model.get(key));
        const { gt = "", gte, lt, lte } = range;
        const expected = [...model]
          .filter(
            ([k]) =>
              (gte === undefined ? k > gt : k >= gte) && (lte === undefined ? lt === undefined || k < lt : k <= lte),
          )
          .sort(([a], [b]) => (a < b !== reverse ? -1 : 1));
        const bounds = Object.fromEntries(Object.entries(range).map(([bound, key]) => [bound, bytes(key)]));
        expect(await entries(store, { ...bounds, reverse })).toEqual(expected);
      }
      await store.close();
    });
    await fc.assert(property, { seed: 1, numRuns: 4 });
  });

  test("takes strings as UTF-8, copies its arguments, and keeps empty and large values", async () => {
    const store = await open(freshDirectory(), {});
    const [key, value, large] = [Buffer.from("ключ"), Buffer.from("value"), Buffer.alloc(1 << 20, "large")];
    const written = store.write([
      { key, value },
      { key: "empty", value: "" },
      { key: "large", value: large },
    ]);
    key.fill(0);
    value.fill(0);
    await written;
    (await store.get("ключ")).fill(0);
    expect(text(await store.get("ключ"))).toBe("value");
    expect(text(await store.get("empty"))).toBe("");
    expect(large.equals(await store.get("large"))).toBe(true);
    await store.flush();
    expect(store.sizeOnDisk()).toBeGreaterThan(large.length);
    await store.close();
  });

  test("refuses a whole batch for one bad write, and every call after close", async () => {
    const store = await open(freshDirectory());
    for (const bad of [
      { key: 7, value: "v" },
      { key: "k", value: undefined },
      { key: "k".repeat(1 << 20), value: "v" },
      null,
    ])
      await expect(store.write([{ key: "good", value: "v" }, bad])).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(await entries(store)).toEqual([]);
    await store.close();
    await store.close();
    await expect(store.get("k")).rejects.toMatchObject({ code: "CLOSED" });
    await expect(store.write([{ key: "k", value: "v" }])).rejects.toMatchObject({ code: "CLOSED" });
  });

  test("refuses options and fields that it would otherwise ignore", async () => {
    const store = await open(freshDirectory());
    const refused = { code: "INVALID_ARGUMENT" };
    for (const options of [true, { sync: 1 }, { synch: true }])
      await expect(store.write([{ key: "k", value: "v" }], options)).rejects.toMatchObject(refused);
    for (const write of [
      { key: "k", value: "v", ttl: 5 },
      { type: "delete-range", key: "a", lt: "b" },
    ])
      await expect(store.write([write])).rejects.toMatchObject(refused);
    for (const range of [{ limit: 1 }, { prefix: "b" }, { reverse: 1 }])
      await expect(entries(store, range)).rejects.toMatchObject(refused);
    await store.close();
  });

  test("does not take a store whose files were deleted for a new one", async () => {
    const directory = freshDirectory();
    await (await open(directory)).close();
    fs.rmSync(`${directory}/data`, { recursive: true });
    for (let attempt = 0; attempt < 2; attempt++)
      await expect(open(directory)).rejects.toMatchObject({
        code: "CORRUPTION",
        message: expect.stringContaining(directory),
      });
  });

  test("refuses a directory that is open, or that belongs to the other engine", async () => {
    const directory = freshDirectory();
    const store = await open(directory);
    const expected = await fill(store, 20);
    await expect(open(directory)).rejects.toThrow(/in use|locked/);
    await store.close();
    await expect((name === "lsm" ? openBlink : openLsm)(directory)).rejects.toThrow(name);
    const again = await open(directory);
    expect(await entries(again)).toEqual(expected);
    await again.close();
  });

  test("reports a flipped bit in any file of a closed store, or returns what was written", async () => {
    const directory = freshDirectory();
    const store = await open(directory);
    const expected = await fill(store, 200);
    await store.close();
    let reported = 0;
    for (const file of filesIn(directory).filter((_, i, all) => i % Math.ceil(all.length / 8) === 0)) {
      const copy = freshDirectory();
      fs.cpSync(directory, copy, { recursive: true });
      const damaged = fs.readFileSync(file);
      damaged[damaged.length >> 1] ^= 4;
      fs.writeFileSync(file.replace(directory, copy), damaged);
      const found = await open(copy)
        .then((opened) => entries(opened).finally(() => opened.close()))
        .catch((error) => error);
      if (found instanceof Error) reported++;
      if (found instanceof Error) expect(found.code, file).toBe("CORRUPTION");
      else expect(found, file).toEqual(expected);
    }
    expect(reported).toBeGreaterThan(0);
  });
});

test.each([LsmLevel, BlinkLevel])("$name keeps each awaited write if its process ends at once", async (Level) => {
  const db = new Level(freshDirectory());
  const steps = [
    [() => db.batch(["a", "b", "c"].map((key) => ({ type: "put", key, value: "" }))), "abc"],
    [() => db.put("d", ""), "abcd"],
    [() => db.del("a"), "bcd"],
    [() => db.clear({ lt: "c" }), "cd"],
  ];
  for (const [write, keys] of steps) {
    await write();
    const left = freshDirectory();
    fs.cpSync(db.location, left, { recursive: true, filter: (file) => !file.includes("/lock.") });
    const next = new Level(left);
    expect((await next.keys().all()).join("")).toBe(keys);
    await next.close();
  }
  await db.close();
});
