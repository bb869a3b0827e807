/** The cached orders of keys equal a plain sort, whatever is added and removed between two uses. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareKeys, type ValueKey } from "../value-codec.ts";
import { noteMember, rankOf } from "./member-order.ts";
import { sortedKeys, sortedValues } from "./sorted-keys.ts";

const text = fc.string({ unit: fc.constantFrom("a", "1", "é", "\uffff"), maxLength: 4 });
const key = fc.oneof({ arbitrary: text, weight: 200 }, fc.constantFrom("😀", "a😀", 9, 10));
const rounds = fc.array(fc.tuple(fc.array(key, { maxLength: 120, size: "max" }), fc.array(key, { maxLength: 2 }), key));

test("sortedKeys, sortedValues and rankOf agree with sorting again", () => {
  fc.assert(
    fc.property(rounds, (changes) => {
      const members = new Map<ValueKey, true>();
      for (const [added, removed, probe] of changes) {
        for (const id of removed) members.delete(id);
        for (const id of added) members.set(id, true);
        for (const id of [...added, ...removed]) noteMember(members, id);
        const expected = [...members.keys()].sort(compareKeys);
        expect(sortedKeys(members)).toEqual(expected);
        const source = new Map([...members.keys()].filter((id) => id !== added[0]).map((id) => [id, `value ${id}`]));
        expect(sortedValues(source, members)).toEqual(expected.map((id) => source.get(id)));
        expect(rankOf(members, probe)).toBe(expected.filter((id) => compareKeys(id, probe) < 0).length);
      }
    }),
    { numRuns: 50 },
  );
});
