import { expect, test } from "vitest";
import { Lab } from "./lab.ts";

test("a real program that stays down costs one wait for each kill", async () => {
  let nowUs = 0;
  const sleep = async (us) => {
    nowUs += us;
  };
  const deployment = { isUp: false, pace: { restartUs: 300e6 }, watch() {}, kill() {}, boot() {} };
  const lab = new Lab({ deployment, host: { clock: { monotonicUs: () => nowUs }, timers: { sleep } } });
  for (const kills of [1, 2]) {
    await lab.kill(["app"]);
    expect([await lab.untilUp(), await lab.untilUp(), Math.round(nowUs / 60e6)]).toEqual([false, false, 5 * kills]);
  }
});
