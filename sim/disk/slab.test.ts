import fc from "fast-check";
import { expect, test } from "vitest";
import { Slab } from "./slab.ts";

test("arrays of any lengths begin as zeros and never overlap", () => {
  const property = fc.property(fc.array(fc.integer({ min: 0, max: 20_000 }), { minLength: 12 }), (lengths) => {
    const slab = new Slab();
    for (const length of lengths) {
      const bytes = slab.take(length);
      expect([bytes.length, bytes.includes(1)]).toEqual([length, false]);
      bytes.fill(1);
    }
  });
  fc.assert(property, { numRuns: 20, seed: 1 });
});
