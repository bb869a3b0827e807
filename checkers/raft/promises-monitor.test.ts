import { expect, test } from "vitest";
import { RaftPromisesMonitor } from "./promises-monitor.ts";

type Step = readonly [timeUs: number, node: number, term: number, name: string];

/** Node 2 hears the leader of term 1 at 1,000 us, and its answer leaves a little later. */
const ANSWERED: readonly Step[] = [
  [1_000, 2, 1, "receive-heartbeat"],
  [1_040, 2, 1, "answer-round"],
];

function monitorOf(steps: readonly Step[], handedOver: readonly number[] = []): RaftPromisesMonitor {
  const monitor = new RaftPromisesMonitor(100);
  for (const term of handedOver) monitor.handedOver(term);
  for (const [timeUs, node, term, name] of steps)
    monitor.observe({ host: `n${node}`, node, name, args: [], term }, timeUs);
  return monitor;
}

test.each([
  ["grant-vote", "voted"],
  ["timeout", "campaigned"],
  ["polled-timeout", "campaigned"],
])("rejects a %s until the promise has ended, which counts from when the heartbeat was heard", (name, what) => {
  const message = `n2 ${what} in term 2, 99 us after acknowledging a heartbeat of term 1; it had promised to wait 100 us.`;
  expect(monitorOf([...ANSWERED, [1_099, 2, 2, name]]).violations).toMatchObject([
    { message, host: "n2", timeUs: 1_099 },
  ]);
  const kept = monitorOf([...ANSWERED, [1_100, 2, 2, name]]);
  expect([kept.violations, kept.judged()]).toEqual([[], 1]);
});

test.each(["boot", "step-down"])("a promise outlasts a %s", (name) => {
  expect(monitorOf([...ANSWERED, [1_050, 2, 2, name], [1_060, 2, 2, "grant-vote"]]).violations).toHaveLength(1);
});

test("accepts votes of others, in the same term, and after a heartbeat that was not answered", () => {
  const { violations } = monitorOf([
    ...ANSWERED,
    [1_050, 3, 2, "grant-vote"],
    [1_050, 2, 1, "grant-vote"],
    [1_090, 2, 1, "receive-heartbeat"],
    [1_100, 2, 2, "grant-vote"],
  ]);
  expect(violations).toEqual([]);
});

test("a leader that hands over frees its voters for the next term alone", () => {
  expect(monitorOf([...ANSWERED, [1_050, 2, 2, "grant-vote"]], [1]).violations).toEqual([]);
  expect(monitorOf([...ANSWERED, [1_050, 2, 3, "grant-vote"]], [1]).violations).toHaveLength(1);
});

test("is idle until a node has made a promise", () => {
  expect(monitorOf([[1_050, 2, 2, "grant-vote"]]).idle()).toMatch(/none made a promise/);
  expect(monitorOf(ANSWERED).idle()).toBeNull();
});
