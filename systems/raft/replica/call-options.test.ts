/** The timeout and the abort signal of a single call. */
import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { type Counter, type Hosts, THREE, withHosts } from "./hosts.fixture.ts";

function withThree(body: (hosts: Hosts, leader: string) => Promise<void>): Promise<void> {
  return withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE, canChange: true }, true);
    await body(hosts, hosts.leader());
  });
}

test("an abort gives unavailable before the command is sent, and indeterminate afterwards", () =>
  withThree(async (hosts) => {
    for (const name of THREE) {
      const early = await hosts.on(name, (counter) => counter.submit(100, { signal: AbortSignal.abort("early") }));
      expect(early).toMatchObject({ code: "unavailable", cause: "early" });
      const late = await hosts.on(name, (counter) => {
        const controller = new AbortController();
        const calls = [counter.submit(1, controller), counter.read(() => 0, controller)];
        controller.abort("late");
        return Promise.all(calls.map((call) => call.catch(({ code, cause }) => `${code} ${cause}`)));
      });
      expect(late).toEqual(["indeterminate late", "unavailable late"]);
    }
    expect(await hosts.add("n1", 0)).toBe(3);
  }));

test("calls that share a signal share one listener, and remove it", () =>
  withThree(async (hosts) => {
    const { signal } = new AbortController();
    const counts = await hosts.on("n1", async (counter) => {
      const calls = Array.from({ length: 20 }, () => counter.submit(1, { signal }));
      const during = getEventListeners(signal, "abort").length;
      await Promise.all(calls);
      return [during, getEventListeners(signal, "abort").length];
    });
    expect(counts).toEqual([1, 0]);
  }));

test("a call's own timeout may be shorter or longer than that of the replica", () =>
  withThree(async (hosts, leader) => {
    for (const name of THREE) if (name !== leader) hosts.control.kill(name);
    const timed = (call: (counter: Counter) => Promise<unknown>): Promise<unknown> =>
      hosts.on(leader, async (counter) => {
        const startUs = hosts.control.nowUs;
        const code = await call(counter).catch((error) => error.code);
        return [code, Math.round((hosts.control.nowUs - startUs) / 1_000)];
      });
    expect(await timed((counter) => counter.submit(1, { timeoutUs: 3_000 }))).toEqual(["indeterminate", 3]);
    expect(await timed((counter) => counter.addMember("n4", { timeoutUs: 3_000 }))).toEqual(["unavailable", 3]);
    expect(await timed((counter) => counter.read(() => 0, { timeoutUs: 8_000_000 }))).toEqual(["unavailable", 8_000]);
  }));

test("an abort ends a membership change that waits for its host", () =>
  withThree(async (hosts, leader) => {
    const controller = new AbortController();
    const call = hosts.begin(leader, (counter) => counter.addMember("n4", { signal: controller.signal }));
    await hosts.wait(0.2);
    await hosts.on(leader, () => controller.abort("enough"));
    await hosts.wait(0.2);
    expect(call.outcome).toMatchObject({ code: "unavailable", cause: "enough" });
  }));

test.each([{ timeoutUs: 0 }, { timeoutUs: "1" }, { signal: null }, { signal: {} }, AbortSignal.abort()])(
  "the options %o are refused",
  (options) =>
    withThree(async (hosts) => {
      expect(await hosts.on("n1", (counter) => counter.submit(1, options as never))).toBeInstanceOf(RangeError);
      expect(await hosts.on("n1", (counter) => counter.addMember("n4", options as never))).toBeInstanceOf(RangeError);
    }),
);
