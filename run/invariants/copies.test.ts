import fc from "fast-check";
import { expect, test } from "vitest";
import { addChanges, Copier, NotData, valueIn } from "./copies.ts";

const key = fc.constantFrom("a", "b", "c d", "7");
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom(0, 1, "x", null, true, Number.NaN),
    fc.array(tie("data"), { maxLength: 3 }),
    fc.dictionary(key, tie("data"), { noNullPrototype: true }),
    fc.array(fc.tuple(key, tie("data")), { maxLength: 3 }).map((entries) => new Map(entries)),
    fc.array(key).map((items) => new Set(items)),
    fc.uint8Array({ maxLength: 2, max: 1 }),
  ),
}));

const changesOf = (before, after) => {
  const changes = { changed: new Map(), removed: [] };
  addChanges(changes, "", before, after);
  return changes;
};

test("a copy equals its original, whatever was copied before, and is reused if nothing has changed", () => {
  fc.assert(
    fc.property(data, data, (first, second) => {
      const copier = new Copier();
      const before = copier.copy(first);
      const after = copier.copy(second, before);
      expect([valueIn(before), valueIn(after)]).toEqual([first, second]);
      expect(copier.copy(structuredClone(second), after)).toBe(after);
    }),
    { numRuns: 500 },
  );
});

test("the changes between two copies turn the leaves of one into those of the other", () => {
  fc.assert(
    fc.property(data, data, (first, second) => {
      const copier = new Copier();
      const before = copier.copy(first);
      const after = copier.copy(second, before);
      const leaves = changesOf(undefined, before).changed;
      const { changed, removed } = changesOf(before, after);
      for (const path of removed) expect(leaves.delete(path)).toBe(true);
      expect(new Map([...leaves, ...changed])).toEqual(changesOf(undefined, after).changed);
    }),
    { numRuns: 500 },
  );
});

test("a copy keeps its values when the original changes in place, and shares what has not changed", () => {
  class Entry {
    value = "a";
  }
  const state = { log: [new Entry()], votes: new Map([[1, new Set(["n1"])]]), bytes: Buffer.of(1), fixed: [{}] };
  const copier = new Copier();
  const copy = copier.copy(state);
  state.log[0].value = "b";
  state.votes.get(1).add("n2");
  state.bytes[0] = 2;
  const [before, after] = [copy, copier.copy(state, copy)].map(valueIn);
  expect(before).toEqual({
    log: [{ value: "a" }],
    votes: new Map([[1, new Set(["n1"])]]),
    bytes: Buffer.of(1),
    fixed: [{}],
  });
  expect(after).toEqual(state);
  expect(after.fixed).toBe(before.fixed);
});

test("a cycle, a promise and an object without public fields are refused", () => {
  const cycle = { list: [] };
  cycle.list.push(cycle);
  for (const state of [cycle, Promise.resolve(), { cache: new WeakMap() }])
    expect(() => new Copier().copy(state)).toThrow(NotData);
});
