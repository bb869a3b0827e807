import { expect, test } from "vitest";
import type { Fault } from "../../nemesis/index.ts";
import { anchoredFaults, keepingAnchors, withUnresolvedTargets, milderFaults, planSince } from "./plans.ts";

const pause = (times: Pick<Fault, "atUs" | "when" | "forUs" | "struck">): Fault => ({
  kind: "pause",
  hosts: ["leader"],
  ...times,
});

/** Of a run that goes on from 5 ms, as if that had been at 1 ms. */
const since = (fault: Fault): readonly Fault[] => planSince({ format: 1, faults: [fault] }, 5000, 1000).faults;

test("of the faults before the new begin only what was left of them stays", () => {
  expect(since(pause({ atUs: 2000, forUs: 3000 }))).toEqual([]);
  expect(since(pause({ atUs: 2000, forUs: 4000 }))).toEqual([pause({ atUs: 1000, forUs: 1000 })]);
  expect(since(pause({ atUs: 7000, forUs: 4000 }))).toEqual([pause({ atUs: 3000, forUs: 4000 })]);
});

test("a fault counts from when it struck, and finds its target anew", () => {
  const late = pause({ atUs: 2000, forUs: 3000, struck: { timeUs: 6000, hosts: ["n1"] } });
  expect(since(late)).toEqual([pause({ atUs: 2000, forUs: 3000 })]);
  expect(withUnresolvedTargets({ format: 1, faults: [late] }).faults).toEqual([pause({ atUs: 2000, forUs: 3000 })]);
});

test("a trigger that fired before the new begin would wait for another point, so its fault goes", () => {
  const when = { on: "mark", name: "elected", count: 1, afterUs: 4500 } as const;
  expect(since(pause({ when, forUs: 9000, struck: { timeUs: 4600, hosts: ["n1"] } }))).toEqual([]);
  const [kept] = since(pause({ when, forUs: 9000, struck: { timeUs: 6000, hosts: ["n1"] } }));
  expect(kept).toEqual(pause({ when: { ...when, afterUs: 500 }, forUs: 9000 }));
});

test("a trigger is anchored at its time, or at the first point of its host, whose number is then forgotten", () => {
  const where = { timeUs: 900_000, hosts: ["n2"] };
  const struck = { ...where, at: { host: "n2", incarnation: 1, ordinal: 77 } };
  const when = { on: "disk", name: "sync", target: "leader", count: 40 } as const;
  const fault = { kind: "kill", hosts: ["trigger"], forUs: 1000, when, struck } as const;
  const [timed, soon] = anchoredFaults(fault);
  expect(timed).toEqual({ kind: "kill", hosts: ["n2"], forUs: 1000, atUs: 900_000, struck: where });
  expect(soon!.when).toEqual({ ...when, target: "n2", count: 1, afterUs: 895_000 });
  expect(keepingAnchors({ format: 1, faults: [fault, { ...soon!, struck }] }).faults).toEqual([fault, soon]);
  expect([timed!, soon!].flatMap(anchoredFaults)).toEqual([]);
});

test.each([
  [{}, [0, 1, 2, 3]],
  [{ pick: 2 }, [0, 1]],
  [{ pick: 0 }, []],
])("a reset with %j is tried on the single connections %j", (fields, picks) => {
  expect(milderFaults({ kind: "reset", atUs: 0, forUs: 1, ...fields }).map(({ pick }) => pick)).toEqual(picks);
});
