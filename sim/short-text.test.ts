import fc from "fast-check";
import { expect, test } from "vitest";
import { withEnds, withShortLists } from "./short-text.ts";

test("a long list loses its front, but keeps its end and the given values", () => {
  const lists = fc.uniqueArray(fc.integer({ min: 1_000, max: 9_999 }), { minLength: 20, maxLength: 200 });
  fc.assert(
    fc.property(lists, fc.nat(9), (list, at) => {
      const short = withShortLists(JSON.stringify({ list }), 60, [`${list[at]}`]);
      expect(short.length).toBeLessThanOrEqual(60);
      expect(short).toMatch(new RegExp(`${list[at]},…,.*${list.slice(-2)}]}$`));
    }),
  );
});

test("a text that fits is unchanged, and any other is cut to its length", () => {
  fc.assert(
    fc.property(fc.json(), fc.integer({ min: 4, max: 80 }), (text, length) => {
      const short = withEnds(withShortLists(text, length), length);
      if (text.length <= length) expect(short).toBe(text);
      else expect(short.length).toBeLessThanOrEqual(length);
    }),
  );
});
