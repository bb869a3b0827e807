import * as fc from "fast-check";
import { expect, test } from "vitest";
import { changeOf, unmatched } from "./change.ts";
import { differenceOf, effectOf } from "./effect.ts";
import { Noise } from "./noise.ts";

const NOW_MS = 1_700_000_000_000;
const clockOf = (run) => NOW_MS + 7_000 * (run + 1);
const users = (...rows) => ({ name: "users", rows });
const orders = (...rows) => ({ name: "orders", rows, references: { userId: ["users", "id"] } });

/** Learns from the two references, and compares `found` with the first. */
function difference(before, [one, other], found, isIgnored = () => false) {
  const noise = new Noise();
  const changes = [one, other, found].map((after, run) =>
    changeOf(before, after, { sinceMs: NOW_MS, startMs: clockOf(run), endMs: clockOf(run) + 100 }),
  );
  noise.learn(changes[0], changes[1]);
  const [x, y] = [changes[2], changes[0]].map((change) => effectOf(change, { noise, isIgnored }));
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

const TIME_FORMS = fc.constantFrom(
  (ms) => ms,
  (ms) => String(Math.floor(ms / 1000)),
  (ms) => new Date(ms).toISOString(),
  (ms) => `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")}+00`,
  (ms) => ({ note: `valid until ${new Date(ms).toISOString()}` }),
);

test("a time may differ as far as the clock does, and not at all if it does not follow the clock", () => {
  const offset = fc.integer({ min: 100_000, max: 1e10 });
  const property = fc.property(TIME_FORMS, offset, fc.boolean(), (form, offsetMs, follows) => {
    const state = (run, lostMs = 0) => [users({ id: 1, until: form(clockOf(follows ? run : 0) + offsetMs - lostMs) })];
    expect(difference([], [state(0), state(1)], state(2))).toBeNull();
    expect(difference([], [state(0), state(1)], state(2, follows ? 70_000 : -14_000))).not.toBeNull();
  });
  fc.assert(property, { seed: 3 });
});

test("a time with jitter may be any time, but not null", () => {
  const state = (at) => [users({ id: 1, at })];
  const references = [state(NOW_MS + 900_001), state(NOW_MS + 300_001)];
  expect(difference(state(NOW_MS), references, state(NOW_MS))).toBeNull();
  expect(difference(state(NOW_MS), references, state(null))).not.toBeNull();
});

test("a refreshed time alone is no difference, and one that a stale write has undone is", () => {
  const state = (seenAt, bio) => [users({ id: 1, seenAt, bio })];
  const [old, references] = [state(NOW_MS, "a"), (bio) => [0, 1].map((run) => state(clockOf(run), bio))];
  expect(difference(old, references("a"), old)).toBeNull();
  expect(difference(old, references("b"), state(NOW_MS, "b"))).not.toBeNull();
});

test.each([
  ["another row of its column", (token, n) => users({ key: "token", value: token }, { key: "count", value: n })],
  ["the rest of its text", (token, n) => users({ value: `${token};${n}` })],
  ["the length of a list in a text", (token, n) => users({ value: Array(n).fill(token).join() })],
  ["the rows that do not vary in number", (token, n) => users(...[...token].map(() => ({ n: "tick" })), { n })],
])("noise does not hide %s", (_, of) => {
  const references = [[of("a", 2)], [of("bb", 2)]];
  expect(difference([], references, [of("ccc", 2)])).toBeNull();
  expect(difference([], references, [of("ccc", 1)])).not.toBeNull();
});

test("a text that lists generated values keeps their number, even if it was learned with one", () => {
  const state = (...ids) => [users({ ids: `{${ids}}` })];
  const references = [state("a81f03"), state("77c2e9")];
  expect(difference([], references, state("0b,d44"))).toBeNull();
  expect(difference([], references, state("0b5d44", "e1f2a3"))).not.toBeNull();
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
  const lasting = [{ ...right[0], lasting: new WeakSet(right[0].rows) }];
  expect(difference([], [lasting, lasting], cache())).not.toBeNull();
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
  const effectIn = (n, item) => effectOf(changeIn(n, item), { noise, isIgnored: () => false });
  expect(differenceOf(effectIn(3, "tea"), effectIn(1, "tea"))).toBeNull();
  expect(differenceOf(effectIn(3, "jam"), effectIn(1, "tea"))).not.toBeNull();
});
