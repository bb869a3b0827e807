import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { runAs } from "../guards/guards.ts";
import { guestClient } from "./guest.ts";
import { simulate } from "./run.fixture.ts";

const BOOTS = 20;
/** The last boot lives, and caches of the engine may hold a few more. */
const KEPT_MAX = 4;

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

test.each(["http", "http2", "ping", "storage", "hook"])("a killed boot that used %s is collected", async (action) => {
  const boots: WeakRef<object>[] = [];
  const watch = (process: object) => runAs(null, () => boots.push(new WeakRef(process)));
  const client = guestClient("./fixtures/holds.cjs", { argv: [action] });
  await simulate({ n1: (host) => client(host).invoke(watch) }, async (control) => {
    for (let i = 0; i < BOOTS; i++) {
      await control.run(control.nowUs + 100_000);
      control.kill("n1");
      control.boot("n1");
    }
    // Native objects go in one collection, and what they held in the next.
    for (let i = 0; i < 3; i++) await setImmediate().then(() => collect());
    expect(boots).toHaveLength(BOOTS);
    expect(boots.filter((boot) => boot.deref() !== undefined).length).toBeLessThanOrEqual(KEPT_MAX);
  });
});
