import { expect, test } from "vitest";
import { Cache } from "./cache.ts";
import { decode, encode } from "./records.ts";
import { idOf } from "./schemas.ts";

const KEY = "spaces/shop";
const SHOP = { name: "shop", metadata: { owner: "Zoë" } };

test("a record has a version and a checksum, and any changed bit makes it malformed", () => {
  const bytes = encode(KEY, SHOP);
  expect(bytes.toString()).toBe('1 8c13a69a {"name":"shop","metadata":{"owner":"Zoë"}}');
  expect(decode(KEY, bytes, 2).entry).toEqual({ kind: "spaces", value: SHOP });
  for (let bit = 0; bit < 8 * bytes.length; bit++) {
    const changed = Buffer.from(bytes);
    changed[bit >> 3] ^= 1 << (bit & 7);
    expect(decode(KEY, changed, 2).entry).toBeNull();
  }
});

test("a record is malformed under another key, or with wrong fields", () => {
  expect(decode("in/b/eventtypes/shop", encode("in/a/eventtypes/shop", SHOP), 2).entry).toBeNull();
  for (const value of [{ name: "other" }, { ...SHOP, extra: 1 }, []])
    expect(decode(KEY, encode(KEY, value), 2).entry).toBeNull();
  for (const key of ["", "spaces", "spaces/shop/x", "in/shop/things/x"])
    expect(decode(key, encode(key, SHOP), 2).place).toBeNull();
});

test("the fields of a subscription cannot run into each other in its id", () => {
  const id = (eventType: string, functionId: string): string =>
    idOf({
      kind: "subscriptions",
      value: { type: "async", method: "POST", path: "/", metadata: {}, eventType, functionId },
    });
  expect(id("a-b", "c")).not.toBe(id("a", "b-c"));
});

test("the cache takes all changes of a revision, skips those that it has, and forgets what a list lacks", () => {
  const put = (name: string, revision: number) => {
    const key = `spaces/${name}`;
    return { key, revision, stored: decode(key, encode(key, { name }), revision) };
  };
  const cache = new Cache(1_000, () => undefined);
  const present = (): string[] => [..."abcd"].filter((name) => cache.space(name) !== undefined);
  cache.replace([put("a", 2).stored], 3);
  cache.apply([put("d", 3), put("b", 4), put("c", 4), { key: "spaces/a", revision: 5, stored: null }]);
  expect([present(), cache.revision]).toEqual([["b", "c"], 5]);
  cache.replace([put("c", 4).stored], 9);
  expect([present(), cache.revision]).toEqual([["c"], 9]);
});
