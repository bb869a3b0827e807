import { expect, test } from "vitest";
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { Control } from "./control.ts";
import { assertInvariant } from "./invariant.ts";
import { SendSide } from "./net/send-side.ts";

/** Some hundred events of a world in which `broken` is an invariant that does not hold. */
function runBroken(isDeepChecking: boolean): Promise<string> {
  return withNodeEngine({}, (engine) => {
    const control = new Control({ seed: "1", engine, isDeepChecking });
    control.world.invariants.push(() => assertInvariant(control.nowUs < 50, "it is early"));
    for (let i = 0; i < 200; i++) control.world.schedule(i, () => {});
    return control.run(1_000);
  });
}

test("a run with deep checks ends with the invariant that does not hold; others do not ask", async () => {
  await expect(runBroken(true)).rejects.toThrow("a bug in the simulator: it should hold that it is early");
  expect(await runBroken(false)).toBe("idle");
});

test("the bytes of a connection add up while they are written, sent and acknowledged in pieces", () => {
  const side = new SendSide();
  side.acknowledge(0, 100, 0);
  for (const length of [5, 7, 1]) side.queue(new Uint8Array(length));
  for (let unit = side.next(4, (most) => most, 1); unit !== null; unit = side.next(4, (most) => most, 1)) {
    side.assertSound();
    side.acknowledge(unit.seq + unit.length, 100, 2);
    side.assertSound();
  }
  expect(side.bufferedBytes).toBe(0);
});
