import fc from "fast-check";
import { expect, test } from "vitest";
import { type PendingTimer, PendingTimers } from "./pending-timers.ts";

test("pending timers behave as a Set does", () => {
  const property = fc.property(fc.array(fc.nat(12), { size: "medium" }), (steps) => {
    const timers = new PendingTimers();
    const added: PendingTimer[] = [];
    const model = new Set<number>();
    for (const step of steps) {
      if (step < added.length) expect(timers.delete(added[step]!)).toBe(model.delete(step));
      else {
        model.add(added.length);
        added.push(timers.add(added.length, 0, 0, () => {}));
      }
      expect(timers.list().map(({ timeUs }) => timeUs)).toEqual([...model]);
    }
  });
  fc.assert(property, { seed: 1, numRuns: 30 });
});
