import { expect, test } from "vitest";
import type { Program } from "../../sim/host.ts";
import { guest } from "../guest.ts";
import { simulate } from "../run.test.help.ts";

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
