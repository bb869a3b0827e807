import { expect, test } from "vitest";
import { bytesOfOrdinal, ordinalOf, VALUE_BYTES_MAX } from "./data.ts";
import { collectionServices, kvCollection, logCollection, objectCollection, TrimmedError } from "./index.ts";
import { kvService } from "./kv-service.ts";
import { ARCHIVE, entryKey, LOG_PROTOCOL, stemOfName } from "./log-rows.ts";
import { logService } from "./log-service.ts";
import { memoryRanges } from "./memory.fixture.ts";
import { chunkKey, HIDDEN_MAX, OBJECT_PROTOCOL } from "./object-rows.ts";
import { objectService } from "./object-service.ts";

const text = (bytes) => bytes && new TextDecoder().decode(bytes);
const INVALID = { code: "invalid" };

test("ordinals sort as numbers", () => {
  const ordinals = [0, 1, 255, 256, 65_536, 2 ** 40, 2 ** 48 - 1];
  expect(ordinals.map(bytesOfOrdinal).sort().map(ordinalOf)).toEqual(ordinals);
});

test("compare-and-swap treats null as an absent key, and an empty value as present", async () => {
  const kv = kvCollection(memoryRanges(kvService()).router);
  const swaps = [await kv.compareAndSwap("a", null, ""), await kv.compareAndSwap("a", null, "x")];
  expect([swaps, text(await kv.get("a"))]).toEqual([[true, false], ""]);
  expect([await kv.compareAndSwap("a", new Uint8Array(), null), await kv.get("a")]).toEqual([true, null]);
});

test("a scan continues through empty ranges and a split inside a character", async () => {
  const kv = kvCollection(memoryRanges(kvService(), ["b", "c", "\xc3\xa9\xff", "\xf0"]).router);
  const keys = ["", "a", "c", "é", "\uffff", "😀"];
  for (const key of keys) await kv.put(key, key);
  const scan = async (options) => (await kv.scan(options)).map(({ key }) => key);
  expect(await scan()).toEqual(keys);
  expect([await scan({ start: "a", end: "c" }), await scan({ start: "a", limit: 2 })]).toEqual([["a"], ["a", "c"]]);
  expect([await scan({ start: "c", end: "a" }), await scan({ limit: 0 })]).toEqual([[], []]);
});

test("large values come in pages that fit in a response", async () => {
  const memory = memoryRanges(kvService());
  for (const key of "abcde") memory.rows.set(key, "x".repeat(VALUE_BYTES_MAX));
  expect(await kvCollection(memory.router).scan()).toHaveLength(5);
});

test("bad arguments and misdirected requests are refused", async () => {
  const [kv, objects, logs] = collectionServices().map((service) => memoryRanges(service).router);
  for (const call of [
    () => kvCollection(kv).get("é".repeat(1_025)),
    () => kvCollection(kv).put("a", 1),
    () => kvCollection(kv).get(null),
    () => kvCollection(kv).scan({ limit: -1 }),
    () => kvCollection(kv).scan({ prefix: "a" }),
    () => kvCollection(kv).scan("a"),
    () => kvCollection(kv).scan(null),
    () => logCollection(logs).append("x".repeat(256), "a"),
    () => logCollection(logs).read("a", 0.5),
    () => logs.send(LOG_PROTOCOL, "\x09a", { kind: "append", value: "a" }),
    () => logs.send(LOG_PROTOCOL, "", { kind: "load", limit: 1 }),
    () => objects.send(OBJECT_PROTOCOL, "c", { kind: "begin" }),
    () => objects.send(OBJECT_PROTOCOL, "c", { kind: "sweep", end: "z", after: 0 }),
  ])
    await expect(call(), String(call)).rejects.toMatchObject(INVALID);
  expect(() => collectionServices({ uploadUs: 0 })).toThrow("uploadUs is 0");
});

function objectStore() {
  const first = bytesOfOrdinal(1) + bytesOfOrdinal(1);
  const memory = memoryRanges(objectService({ uploadUs: 1_000, keepUs: 500 }), [chunkKey(first, 1)]);
  return { memory, objects: objectCollection(memory.router, { chunkBytes: 2 }) };
}

test("an object appears at its commit, and its chunks outlive it for keepUs", async () => {
  const { memory, objects } = objectStore();
  const upload = await objects.upload("a");
  void upload.write("abc");
  await upload.write("de");
  expect(await objects.get("a")).toBe(null);
  await upload.commit();
  await expect(upload.write("f")).rejects.toMatchObject(INVALID);
  await memory.tick(5_000);
  expect(text(await objects.get("a"))).toBe("abcde");
  await objects.delete("a");
  await memory.tick(400);
  expect([await objects.get("a"), memory.rows.size]).toEqual([null, 4]);
  await memory.tick(200);
  expect(memory.rows.size).toBe(0);
});

test("an expired upload can neither store nor commit, and leaves nothing", async () => {
  const { memory, objects } = objectStore();
  const uploads = [await objects.upload("a"), await objects.upload("a")];
  await uploads[0].write("abcde");
  await memory.tick(2_000);
  for (const late of [uploads[0].commit(), uploads[1].write("x"), uploads[1].commit()])
    await expect(late).rejects.toMatchObject({ code: "unavailable" });
  expect(memory.rows.size).toBe(0);
});

test("a damaged object is an error, and a name has a limited number of hidden versions", async () => {
  const { memory, objects } = objectStore();
  await objects.put("a", "ab");
  memory.rows.set([...memory.rows.keys()].sort()[0], { kind: "chunk", bytes: "xy" });
  await expect(objects.get("a")).rejects.toThrow("damaged");
  const hidden = new Array(HIDDEN_MAX).fill({ id: "x", isOpen: true, due: 1 });
  memory.rows.set("hb", { kind: "head", visible: null, hidden });
  await expect(objects.upload("b")).rejects.toMatchObject({ code: "unavailable" });
});

async function logStore() {
  const splits = [2, 3].map((offset) => entryKey(stemOfName("l"), ARCHIVE, offset));
  const memory = memoryRanges(logService({ tailBytes: 9, archiveUs: 1_000 }), splits);
  const logs = logCollection(memory.router);
  for (const value of "abcde") await logs.append("l", value);
  await memory.tick(1);
  return { memory, logs };
}

test("a subscription crosses the ranges of the archive, and then waits at the tail", async () => {
  const { memory, logs } = await logStore();
  expect([...memory.rows.keys()].filter((key) => key.startsWith(stemOfName("l") + ARCHIVE))).toHaveLength(5);
  const subscription = logs.subscribe("l", 1);
  let seen = "";
  for await (const { offset, value } of subscription) {
    seen += offset + text(value);
    if (offset === 4) setImmediate(() => logs.append("l", "f"));
    if (offset === 5) subscription.close();
  }
  expect(seen).toBe("1b2c3d4e5f");
});

test("a trim hides entries at once, and deletes them once no write can bring them back", async () => {
  const { memory, logs } = await logStore();
  expect([await logs.trim("l", 4), await logs.trim("l", 1), await logs.trim("other", 9)]).toEqual([4, 4, 0]);
  expect(await logs.read("l", 0)).toMatchObject({ first: 4, next: 5, entries: [{ offset: 4 }] });
  await expect(logs.subscribe("l", 3).poll()).rejects.toEqual(new TrimmedError(3, 4));
  await memory.tick(1);
  expect(memory.rows.size).toBe(6);
  await memory.tick(2_000);
  const late = { kind: "store", values: ["a"], deadline: 1_000 };
  await memory.router.send(LOG_PROTOCOL, entryKey(stemOfName("l"), ARCHIVE, 0), late);
  expect([memory.rows.size, await logs.trim("l", 99), await logs.append("l", "f")]).toEqual([2, 5, 5]);
});

test("appends are held back while the tail cannot move, and a lost entry is an error", async () => {
  const { memory, logs } = await logStore();
  await logs.append("l", "x".repeat(16 * 9));
  await expect(logs.append("l", "y")).rejects.toThrow("tail is full");
  memory.rows.delete(entryKey(stemOfName("l"), ARCHIVE, 1));
  await expect(logs.read("l", 1)).rejects.toThrow("damaged");
});
