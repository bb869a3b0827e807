/** The index of live dots equals a scan of the collection, after any operations and merges. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { crdtMap } from "../types/or-map.ts";
import { orSet } from "../types/or-set.ts";
import { integerCodec } from "../value-codec.ts";
import { contextOf, holdersOf, liveDotsOf } from "./live-index.ts";

const SIZE = 60;
const set = orSet(integerCodec);
const map = crdtMap(integerCodec, set.store);
const SUBJECTS = {
  set: {
    type: set,
    add: (state, actor, key) => set.add(state.seen, actor, key),
    removeInside: (state, key) => set.remove(state.store, key),
  },
  map: {
    type: map,
    add: (state, actor, key, member) => map.update(state.store, key, () => set.add(state.seen, actor, member)),
    removeInside: (state, key, member) => map.update(state.store, key, (inner) => set.remove(inner, member)),
  },
};
const action = fc.record({
  kind: fc.constantFrom("add", "add", "remove", "removeInside", "merge", "check"),
  at: fc.nat(1),
  key: fc.oneof(fc.nat(3), fc.nat(SIZE + 5)),
  member: fc.nat(2),
  sendsDelta: fc.boolean(),
});

function rangesOf(context) {
  const ranges = [];
  context.forEachRange((...range) => ranges.push(range));
  return ranges;
}

function check(type, { seen, store }) {
  const scanned = contextOf((visit) => type.store.forEachLive(store, visit));
  expect(rangesOf(liveDotsOf(store.entries, type.store.nested))).toEqual(rangesOf(scanned));
  const holders = [...store.entries].filter(([, { adds, updates }]) => !(adds ?? updates).isEmpty).map(([id]) => id);
  expect(new Set(holdersOf(store.entries, type.store.nested, seen).keys())).toEqual(new Set(holders));
}

test.each(Object.entries(SUBJECTS))("the index of a %s follows every change", (_name, { type, add, removeInside }) => {
  fc.assert(
    fc.property(fc.array(action, { maxLength: 40, size: "max" }), (actions) => {
      const states = [type.create(), type.create()];
      for (let key = 0; key < SIZE; key++) type.apply(states[0], add(states[0], "first", key, 0));
      type.merge(states[1], states[0]);
      for (const state of states) check(type, state);
      for (const { kind, at, key, member, sendsDelta } of actions) {
        const [state, other] = [states[at], states[1 - at]];
        if (kind === "check") check(type, state);
        else if (kind === "merge") type.merge(state, other);
        else {
          const removal = kind === "remove" ? type.remove(state.store, key) : removeInside(state, key, member);
          const op = kind === "add" ? add(state, `actor ${at}`, key, member) : removal;
          if (op !== null && sendsDelta) type.merge(other, type.deltaOf(state, op));
          type.apply(state, op);
        }
      }
      for (const state of states) check(type, state);
    }),
    { numRuns: 60 },
  );
});
