import { expect, test } from "vitest";
import { THREE, withHosts } from "./hosts.fixture.ts";
import { type Load, pauseOf, runLoad } from "./load.fixture.ts";

const TIMEOUT_US = 5_000_000;
const OVERLOAD: Load = { linkBytesPerSecond: 1_000_000, commandBytes: 10_000, share: 2, at: "leader", seconds: 12 };
const SLOW_LINK = { linkBytesPerSecond: 100_000, commandBytes: 5_000 };
const killFollower: Load["fault"] = async (control, leader) => control.kill(THREE.findLast((name) => name !== leader)!);

test.each<[string, Partial<Load>, number]>([
  ["at the leader", {}, 0.9],
  ["at a follower", { at: "follower" }, 0.9],
  ["at all members, twenty times the capacity", { ...SLOW_LINK, at: "all", share: 20 }, 0.8],
  ["of large commands at a follower", { at: "follower", commandBytes: 200_000 }, 0.8],
  ["at a distant follower", { at: "follower", latencyUs: 80_000 }, 0.8],
  ["with small buffers", { at: "all", bufferBytes: 65_536 }, 0.75],
  ["on datagrams", { at: "all", raft: { transport: "datagrams" } }, 0.75],
  ["with a short timeout for each call", { callTimeoutUs: 300_000 }, 0.9],
  ["and a change of the leader", { ...SLOW_LINK, at: "all", fault: pauseOf(2_000_000) }, 0.75],
  ["at a follower that the quorum needs", { at: "follower", fault: killFollower }, 0.65],
])("under overload %s, a group keeps committing, and refuses the surplus", async (_, load, totalMin) => {
  const { shares, total, errors, recoveryUs, backlogSeconds } = await runLoad({ ...OVERLOAD, ...load });
  expect(total).toBeGreaterThan(totalMin);
  expect(errors.indeterminate ?? 0).toBeLessThan(errors.unavailable! / 20);
  expect(recoveryUs).toBeLessThan(TIMEOUT_US);
  expect(backlogSeconds).toBeLessThan(1.5);
  // A member that a fault has left behind cannot catch up while its link is full.
  if (load.fault !== undefined) return;
  expect(Math.min(...shares)).toBeGreaterThan(0.5 * Math.max(...shares));
  expect(errors.read).toBeUndefined();
});

test.each<[string, Partial<Load>]>([
  ["a short pause of the leader", { at: "follower", share: 0.4, fault: pauseOf(300_000) }],
  ["a pause on a slow link", { ...SLOW_LINK, at: "follower", share: 0.7, fault: pauseOf(300_000) }],
  ["a change of the leader", { at: "all", share: 0.6, fault: pauseOf(1_000_000) }],
  ["a slow disk", { at: "follower", share: 0.2, commandBytes: 2_000, syncUs: 150_000 }],
])("a load that the links carry succeeds despite %s", async (_, load) => {
  const { total, errors } = await runLoad({ ...OVERLOAD, ...load });
  expect(errors).toEqual({});
  expect(total).toBeGreaterThan(0.9 * load.share!);
});

test("a burst of 4,096 commands is applied in the order of its calls, and a further call is refused", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    const follower = THREE.find((name) => name !== hosts.leader())!;
    const outcomes = await hosts.on(follower, (counter) =>
      Promise.all(Array.from({ length: 4_097 }, () => counter.submit(1).catch(({ code }) => code))),
    );
    expect(outcomes).toEqual([...Array.from({ length: 4_096 }, (_, i) => i + 1), "unavailable"]);
  }));
