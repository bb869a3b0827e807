import { expect, test } from "vitest";
import { lostOf, reachedIn } from "./reached.ts";

test("a run reaches its faults with an effect, its types of message and the marks of its programs", () => {
  const faults = { kill: { injected: 1, effective: 1 }, loss: { injected: 2, effective: 0 } };
  const costs = { messages: 9, "messages vote": 4, "messages port 80 client": 5, "bytes vote": 40 };
  const marks = { checkpoint: 1, "disk.sector-lost": 1 };
  expect(reachedIn({ faults, costs, marks })).toEqual(["fault kill", "mark checkpoint", "message vote"]);
});

const shrunk = ["fault kill", "mark checkpoint", "message put"];
const full = [...shrunk, "fault loss", "message get"];
const lost = (change, varied = []) => lostOf([shrunk, full], [shrunk, full].map(change), new Set(varied));
const without = (name) => (names) => names.filter((each) => each !== name);

test("what the shrunk failure reached is lost only if no run reaches it", () => {
  expect(lost(without("mark checkpoint"))).toEqual(["mark checkpoint"]);
  expect(lost(without("mark checkpoint"), ["mark checkpoint"])).toEqual([]);
  expect(lost(without("fault loss"))).toEqual([]);
  expect(lostOf([], [shrunk], new Set())).toEqual([]);
});

test("a renamed message is not lost, and does not hide a lost mark", () => {
  const renamed = (names) => names.map((name) => name.replace("put", "write"));
  expect(lost(renamed)).toEqual([]);
  expect(lost((names) => renamed(without("mark checkpoint")(names)))).toEqual(["mark checkpoint"]);
});
