/** The index of live dots finds what a scan of the collection finds, after any operations and merges. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { crdtMap } from "../types/or-map.ts";
import { orSet } from "../types/or-set.ts";
import { integerCodec } from "../value-codec.ts";
import { contextOf, holdersOf } from "./live-index.ts";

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
  kind: fc.constantFrom("add", "add", "remove", "removeInside", "merge", "check", "overwrite"),
  at: fc.nat(1),
  key: fc.oneof(fc.nat(3), fc.nat(SIZE + 5)),
  member: fc.nat(2),
  sendsDelta: fc.boolean(),
});

function check(type, { store }) {
  for (const [id, entry] of store.entries) {
    const alone = { entries: new Map([[id, entry]]) };
    type.store.forEachLive(alone, (actor, counter) => {
      const dot = contextOf((visit) => visit(actor, counter));
      const holders = [...holdersOf(store.entries, type.store.nested, dot).keys()];
      if (holders.length !== 1 || holders[0] !== id) expect(holders).toEqual([id]);
    });
  }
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
        // So many new dots make the index drop the removed ones.
        else if (kind === "overwrite")
          for (let i = 0; i < SIZE; i++) type.apply(state, add(state, `actor ${at}`, (key + i) % 5, member));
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
