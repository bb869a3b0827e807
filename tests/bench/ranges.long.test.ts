/** The two claims of `npm run bench -- ranges`. Both are in virtual time, so the machine does not matter. */
import { expect, test } from "vitest";
import { measureScaling } from "./ranges/scaling.ts";
import { measureTransactions } from "./ranges/transactions.ts";

test("24 saturated nodes write at least 5 times as fast as 3", async () => {
  const [few, many] = [await measureScaling(3, 100_000), await measureScaling(24, 100_000)];
  expect(few.busyShare).toBeGreaterThan(0.9);
  expect(few.failures + many.failures).toBe(0);
  expect(many.writesPerSecond / few.writesPerSecond).toBeGreaterThan(5);
});

test("a transaction within one range takes one round of consensus, and one across ranges two", async () => {
  const costs = await measureTransactions();
  expect(costs.map(({ nodeRounds }) => Math.round(nodeRounds))).toEqual([0, 1, 1, 2, 2]);
  expect(costs.slice(0, 3).map(({ entries }) => entries)).toEqual([0, 1, 1]);
});
