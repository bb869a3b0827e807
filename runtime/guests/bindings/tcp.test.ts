import { expect, test } from "vitest";
import type { Program } from "../../../sim/host.ts";
import { guest } from "../guest.ts";
import { simulate } from "../run.fixture.ts";

test("keep-alive finds a dead peer: ten probes after the delay, or by the defaults of Linux", async () => {
  const server: Program = (host) => void host.net.listen(80, () => ({ onData: () => {} }));
  const { lines } = await simulate({ n1: server, c1: guest("../fixtures/keep-alive.js") }, async (control) => {
    await control.run(1_000_000);
    control.powerLoss("n1");
    await control.run(10_000_000_000);
  });
  // The last two are 7200 + 9 * 75 s, on a clock that drifts.
  expect([...lines].sort()).toEqual([
    "method ETIMEDOUT 40",
    "option ETIMEDOUT 15",
    "system ETIMEDOUT 7876",
    "too long ETIMEDOUT 7876",
  ]);
});

test.each([
  ["3", 4],
  ["default", 200],
])("with the backlog %s, %i of 200 connections reach a paused server", async (backlog, expected) => {
  let count = 0;
  const client: Program = async (host) => {
    await host.timers.sleep(200_000);
    for (let i = 0; i < 200; i++)
      void host.net.connect({ host: "n1", port: 80 }, () => ({ onData: () => {} })).then(() => count++);
  };
  await simulate({ n1: guest("../fixtures/backlog.js", { argv: [backlog] }), c1: client }, async (control) => {
    await control.run(100_000);
    control.pause("n1");
    await control.run(500_000);
  });
  expect(count).toBe(expected);
});
