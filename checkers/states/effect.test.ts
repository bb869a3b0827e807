import * as fc from "fast-check";
import { expect, test } from "vitest";
import { changeOf, unmatched } from "./change.ts";
import { differenceOf, effectOf } from "./effect.ts";
import { Noise } from "./noise.ts";

const NOW_MS = 1_700_000_000_000;
const users = (...rows) => ({ name: "users", rows });
const orders = (...rows) => ({ name: "orders", rows, references: { userId: ["users", "id"] } });

/** Learns from the two references, and compares `found` with the first. */
function difference(before, [one, other], found, isIgnored = () => false) {
  const noise = new Noise();
  noise.learn(changeOf(before, one), changeOf(before, other));
  const [x, y] = [found, one].map((after) => effectOf(changeOf(before, after), { noise, nowMs: NOW_MS, isIgnored }));
  const result = differenceOf(x, y);
  return result && { extra: result.extra.map(({ row }) => row), missing: result.missing.map(({ row }) => row) };
}

test("unmatched is the difference of two multisets", () => {
  const list = fc.array(fc.constantFrom("a", "b", "c"));
  const property = fc.property(list, list, (left, right) => {
    const [onlyLeft, onlyRight] = unmatched(left, right, String);
    expect([...left, ...onlyRight].sort()).toEqual([...right, ...onlyLeft].sort());
    expect(onlyLeft.filter((each) => onlyRight.includes(each))).toEqual([]);
  });
  fc.assert(property, { seed: 1 });
});

test("generated keys, tokens and the order of rows make no difference, and one row more does", () => {
  const property = fc.property(fc.uniqueArray(fc.string(), { minLength: 1, maxLength: 6 }), (names) => {
    const state = (run, all = names) => [
      users(...all.map((name, i) => ({ id: 10 * run + i, name, profile: { token: `t${run}${i}`, age: 3 } }))),
    ];
    expect(difference([], [state(1), state(2)], state(3, names.toReversed()))).toBeNull();
    expect(difference([], [state(1), state(2)], state(3, [...names, names[0]]))).toMatchObject({
      extra: [{ name: names[0] }],
      missing: [],
    });
  });
  fc.assert(property, { seed: 2 });
});

test("a generated foreign key stands for the row that it names", () => {
  const state = (n, owner) => [
    users({ id: n, name: "ann" }, { id: n + 1, name: "bob" }),
    orders({ userId: n + owner, item: "tea" }),
  ];
  expect(difference([], [state(10, 0), state(20, 0)], state(30, 0))).toBeNull();
  expect(difference([], [state(10, 0), state(20, 0)], state(30, 1))?.extra).toEqual([{ userId: 31, item: "tea" }]);
});

test("a generated value that was overwritten by its old one is a difference", () => {
  const state = (hash, bio) => [users({ id: 1, hash, bio })];
  const references = [state("h1", "new"), state("h2", "new")];
  expect(difference(state("h0", "old"), references, state("h3", "new"))).toBeNull();
  expect(difference(state("h0", "old"), references, state("h0", "new"))).not.toBeNull();
});

test("a time counts only as null or not, without being learned", () => {
  const state = (seenAt, expires) => [users({ id: 1, seenAt, expires })];
  const same = state("2023-11-14 22:13:20+00", NOW_MS + 5);
  expect(difference([], [same, same], state("2023-11-14 22:14:07+00", NOW_MS + 9))).toBeNull();
  expect(difference([], [same, same], state(null, NOW_MS + 9))).not.toBeNull();
});

test("an object may have generated keys", () => {
  const state = (key, ...titles) => [
    users({ todos: Object.fromEntries(titles.map((title, i) => [key + i, { title }])) }),
  ];
  expect(difference([], [state("a", "x"), state("b", "x")], state("c", "x"))).toBeNull();
  expect(difference([], [state("a", "x"), state("b", "x")], state("c", "y"))).not.toBeNull();
});

test("a row that expires may be absent, but not wrong", () => {
  const cache = (...rows) => [{ name: "cache", isExpiring: true, rows }];
  const right = cache({ key: "k", value: 2 });
  expect(difference([], [right, right], cache())).toBeNull();
  expect(difference([], [right, right], cache({ key: "k", value: 1 }))?.extra).toEqual([{ key: "k", value: 1 }]);
});

test("an ignored column hides nothing else", () => {
  const state = (views, name) => [users({ id: 1, views, name })];
  const references = [state(2, "b"), state(2, "b")];
  const isIgnored = (_, field) => field === "views";
  expect(difference(state(0, "a"), references, state(1, "b"), isIgnored)).toBeNull();
  expect(difference(state(0, "a"), references, state(1, "a"), isIgnored)).not.toBeNull();
});

test("the noise of a row that is only referred to is learned from replays", () => {
  const changeIn = (n, item) => {
    const owner = users({ id: n, name: "ann", hash: `h${n}` });
    return changeOf([owner, orders()], [owner, orders({ userId: n, item })]);
  };
  const noise = new Noise();
  noise.learn(changeIn(1, "tea"), changeIn(2, "tea"));
  const effectIn = (n, item) => effectOf(changeIn(n, item), { noise, nowMs: NOW_MS, isIgnored: () => false });
  expect(differenceOf(effectIn(3, "tea"), effectIn(1, "tea"))).toBeNull();
  expect(differenceOf(effectIn(3, "jam"), effectIn(1, "tea"))).not.toBeNull();
});
