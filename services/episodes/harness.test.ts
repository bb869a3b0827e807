import { expect, test } from "vitest";
import { Harness } from "./harness.ts";

test("a real program that stays down costs one wait for each kill", async () => {
  const sleep = async (us) => {
    pace.nowUs += us;
  };
  const pace = { nowUs: 0, sleep, limits: { restartUs: 300e6, pollDivisor: 16 }, rules: { avoidsBoots: true } };
  const harness = new Harness({ deployment: { isUp: false, pace, watch() {}, kill() {}, boot() {} } });
  for (const kills of [1, 2]) {
    await harness.kill(["app"]);
    expect([await harness.untilUp(), await harness.untilUp(), Math.round(pace.nowUs / 60e6)]).toEqual([
      false,
      false,
      5 * kills,
    ]);
  }
});
