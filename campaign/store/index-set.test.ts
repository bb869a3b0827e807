import { expect, test } from "vitest";
import { IndexSet } from "./index-set.ts";

test("has what was added and nothing else, also across full blocks and very large numbers", () => {
  const set = new IndexSet();
  const block = 1 << 15;
  expect(Array.from({ length: block }, (_, i) => i).every((i) => set.add(i))).toBe(true);
  for (const index of [block + 1, 2 ** 45, 2 ** 45 + 9]) expect(set.add(index)).toBe(true);
  for (const index of [0, block - 1, block + 1, 2 ** 45]) {
    expect(set.has(index)).toBe(true);
    expect(set.add(index)).toBe(false);
  }
  for (const index of [block, block + 2, 2 * block, 2 ** 45 + 1, 2 ** 45 + 8]) expect(set.has(index)).toBe(false);
});
