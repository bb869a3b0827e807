import { expect, test } from "vitest";
import { settling } from "./settled.ts";

test.each([
  [null, {}, {}],
  ["no node leads", { role: "follower" }, {}],
  ["n1 leads, but has committed only 9 of 10 entries", { durableIndex: 10 }, {}],
  ["n2 has applied up to 8, 9 is committed", {}, { applied: 8 }],
  ["n2 has applied up to 9, but its snapshot ends at 4", {}, { snapshotIndex: 4 }],
])("a group in silence: %s", (missing, leader, follower) => {
  const state = { term: 1, commit: 9, applied: 9, durableIndex: 9, snapshotIndex: 5 };
  const nodes = [
    { node: "n1", isSound: false, record: { ...state, host: "n1", node: 1, role: "leader", ...leader } },
    { node: "n2", isSound: true, record: { ...state, host: "n2", node: 2, role: "follower", ...follower } },
  ];
  expect(settling(5)(nodes)).toBe(missing);
});
