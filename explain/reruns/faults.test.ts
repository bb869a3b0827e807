import { expect, test } from "vitest";
import type { Fault, Plan } from "../../nemesis/index.ts";
import { neededFaults } from "./faults.ts";

const planOf = (count: number): Plan => ({
  format: 1,
  faults: Array.from({ length: count }, (_, i): Fault => ({ kind: "kill", hosts: ["n1"], atUs: i, forUs: 1 })),
});

/** Asks a failure that is there when `isFailing` holds for the faults that are at work, by their place in the first plan. */
async function ask(count: number, isFailing: (faults: readonly number[]) => boolean) {
  let asked = 0;
  const answers = await neededFaults(planOf(count), { failed: 12, of: 12 }, async ({ faults }) => {
    asked++;
    const atWork = faults.filter(({ isDummy }) => isDummy !== true).map(({ atUs }) => atUs!);
    return { failed: isFailing(atWork) ? 11 : 1, of: 12 };
  });
  const needed = answers.faults.flatMap(({ index, isNeeded }) => (isNeeded ? [index] : []));
  return { ...answers, needed, asked };
}

test("finds each fault without which the failure is gone, and asks little about the others", async () => {
  const { needed, redundant, faults, asked } = await ask(32, (atWork) => atWork.includes(3) && atWork.includes(20));
  expect(needed).toEqual([3, 20]);
  expect(redundant).toBeNull();
  expect(faults.map(({ index }) => index)).toEqual(planOf(32).faults.map((_, i) => i));
  expect(asked).toBeLessThan(25);
});

test("asks once when no fault matters", async () => {
  const { needed, asked } = await ask(9, () => true);
  expect({ needed, asked }).toEqual({ needed: [], asked: 1 });
});

test("of faults that each are enough it names those, and no others", async () => {
  const { needed, redundant } = await ask(6, (atWork) => atWork.includes(1) || atWork.includes(4));
  expect(needed).toEqual([]);
  expect(redundant!.faults).toEqual([1, 4]);
  expect(redundant!.without.failed).toBe(1);
  expect(redundant!.alone.map(({ failed }) => failed)).toEqual([11, 11]);
});

test("a fault that moves something by its mere presence is not needed", async () => {
  const plan = planOf(1);
  const { faults } = await neededFaults(plan, { failed: 12, of: 12 }, async (asked) => ({
    failed: asked.faults.length === 1 ? 12 : 0,
    of: 12,
  }));
  expect(faults[0]).toMatchObject({ isNeeded: false, without: { failed: 0 }, withDummy: { failed: 12 } });
});
