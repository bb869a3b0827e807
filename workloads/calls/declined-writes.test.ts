/** What an expected error of a write after healing means for `liveness`. */
import { expect, test } from "vitest";
import { echo, never, outcomeOf, PAUSE, SECOND } from "./calls.fixture.ts";

const none = () => [];
const faults = { participants: ["pause", "kill"] };
const bounded = (participant, writes) => echo(never, { expectedErrors: ["full"], faults, participant, writes });
const full = () => Promise.reject(new Error("full"));

test("another write may succeed in place of one that the state rejects", async () => {
  const scenario = bounded(() => ({ put: full, take: () => 1 }), { put: none, take: none });
  const { verdict, happened } = await outcomeOf(scenario, [PAUSE]);
  expect([verdict, happened.limits]).toEqual(["held", [expect.stringMatching(/^liveness of put\(\)/)]]);
});

test("liveness is untested if the state rejects every write without faults too", async () => {
  const participant = () => {
    let count = 0;
    return { put: () => (++count > 12 ? full() : count) };
  };
  const { verdict, remarks } = await outcomeOf(bounded(participant, { put: none }), [PAUSE]);
  expect(verdict).not.toBe("failed");
  expect(remarks).toMatchObject([{ kind: "untested-liveness", subject: "put()" }]);
});

test("liveness fails if only a fault leads to the expected errors", async () => {
  const participant = (host) => ({ put: () => (host.boot.incarnation > 1 ? full() : 1) });
  const kill = { kind: "kill", hosts: ["n1"], atUs: 2 * SECOND, forUs: 1_000 };
  const { kinds, reason } = await outcomeOf(bounded(participant, { put: none }), [kill, { ...kill, atUs: 3 * SECOND }]);
  expect(kinds[0]).toMatch(/^liveness/);
  expect(reason).toContain("the state does not explain it");
});

test.each([
  ["hangs", never],
  ["throws another error", () => Promise.reject(new Error("broken"))],
])("a write that %s still fails", async (_, late) => {
  const participant = (host) => ({ put: () => (host.clock.monotonicUs() > 2 * SECOND ? late() : 1), take: () => 1 });
  expect((await outcomeOf(bounded(participant, { put: none, take: none }), [PAUSE])).verdict).toBe("failed");
});
