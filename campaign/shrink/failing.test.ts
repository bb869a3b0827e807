import { expect, test } from "vitest";
import { calledIn, workloadOf } from "./failing.ts";

test("a concurrent operation stays one only while an operation of its own instant precedes it", () => {
  const planned = (value, more) => ({ process: 0, afterUs: 0, f: "add", value, ...more });
  const workload = [
    planned("a"),
    planned("b", { afterUs: 90 }),
    ...["c", "d"].map((it) => planned(it, { isConcurrent: true })),
  ];
  const events = [
    [100, "invoke"],
    [110, "ok"],
    [200, "invoke"],
    [200, "invoke"],
    [200, "invoke"],
  ];
  const history = events.map(([timeUs, type], process) => ({ timeUs, type, process }));
  const called = calledIn({ input: { settings: { clients: 1, chaosUs: 1e6 }, workload }, details: { history } });
  expect(workloadOf(called, called)).toEqual(workload);
  expect(workloadOf(called, called.toSpliced(1, 1))).toEqual([workload[0], planned("c", { afterUs: 90 }), workload[3]]);
});
