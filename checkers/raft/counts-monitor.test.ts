import { expect, test } from "vitest";
import { RaftCountsMonitor } from "./counts-monitor.ts";

function monitorOf(...steps: readonly (readonly [node: number, term: number, name: string, ...args: number[]])[]) {
  const monitor = new RaftCountsMonitor();
  for (const [node, term, name, ...args] of steps) monitor.observe({ host: `n${node}`, node, name, args, term });
  return monitor;
}

test("accepts what was said in the term, late, twice, or overtaken by what was said after it", () => {
  const { violations } = monitorOf(
    [2, 1, "send-vote", 1],
    [1, 1, "count-vote", 2],
    [2, 1, "answer-round", 1, 1],
    [2, 1, "answer-round", 1, 2],
    [1, 1, "count-round", 2, 2],
    [1, 1, "count-round", 2, 1],
    [2, 1, "send-ack", 1, 7],
    [1, 1, "receive-ack", 2, 7],
    [1, 1, "receive-ack", 2, 7],
    [1, 1, "propose", 9],
  );
  expect(violations).toEqual([]);
});

test.each([
  ["count-round", "answer-round", "counted a reply to round 5 from node 2 in term 3"],
  ["receive-ack", "send-ack", "counted an acknowledgement of entry 5 from node 2 in term 3"],
])("rejects a %s of an earlier term", (counted, said, message) => {
  const { violations } = monitorOf([2, 1, said, 1, 5], [1, 3, counted, 2, 5]);
  expect(violations).toMatchObject([
    { message: `n1 ${message}, but that node had sent it no such message in that term.` },
  ]);
});

test("rejects a vote of an earlier term, one that another node gave, and one for another candidate", () => {
  expect(monitorOf([2, 1, "send-vote", 1], [1, 2, "count-vote", 2]).violations).toHaveLength(1);
  expect(monitorOf([3, 2, "send-vote", 1], [1, 2, "count-vote", 2]).violations).toHaveLength(1);
  expect(monitorOf([2, 2, "send-vote", 3], [1, 2, "count-vote", 2]).violations).toHaveLength(1);
});

test("rejects a round that is above what was answered", () => {
  expect(monitorOf([2, 1, "answer-round", 1, 4], [1, 1, "count-round", 2, 5]).violations).toMatchObject([
    {
      message: "n1 counted a reply to round 5 from node 2 in term 1, but that node had sent it at most 4 in that term.",
    },
  ]);
});

test("rejects what was said as something else, in whichever term", () => {
  for (const term of [1, 2, 3, 4, 5]) {
    const said = [[2, term, "send-vote", 1, 5] as const, [2, term, "answer-round", 1, 5] as const];
    expect(monitorOf(...said, [1, 3, "receive-ack", 2, 5]).violations).toHaveLength(1);
  }
});

test("tells all pairs of members apart, up to the largest id", () => {
  expect(monitorOf([2, 1, "send-vote", 1], [2, 1, "count-vote", 1]).violations).toHaveLength(1);
  expect(monitorOf([1, 1, "send-vote", 257], [1, 1, "count-vote", 2]).violations).toHaveLength(1);
  expect(monitorOf([1, 1, "send-vote", 65_535], [65_535, 1, "count-vote", 1]).violations).toEqual([]);
});

test("accepts an acknowledgement that a lower one has followed", () => {
  expect(monitorOf([2, 1, "send-ack", 1, 7], [2, 1, "send-ack", 1, 3], [1, 1, "receive-ack", 2, 7]).violations).toEqual(
    [],
  );
});
