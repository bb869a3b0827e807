import { expect, test } from "vitest";
import { flagsOf, shareOf } from "./flags.ts";

test("a list of seeds runs exactly these, also one that looks like a flag", () => {
  expect(flagsOf({ seeds: ["7", "-x"], workers: 1 }, 500).slice(0, 2)).toEqual(["--seed=7", "--seed=-x"]);
});

test("an empty list of seeds is refused instead of meaning all", () => {
  expect(() => flagsOf({ seeds: [] }, 500)).toThrow("the list of seeds is empty");
});

test("the cores are shared among the workers of vitest", () => {
  expect([1, 4, 16].map((maxWorkers) => shareOf({ cores: 16, maxWorkers }))).toEqual([1, 4, 1]);
  expect(shareOf({ cores: 16 })).toBe(2);
});
