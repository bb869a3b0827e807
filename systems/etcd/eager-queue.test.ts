import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine.ts";
import { Control } from "../../sim/control.ts";
import { eagerQueue } from "./eager-queue.ts";

test("a synchronous handler may queue a work behind another one, even if that work has to wait", async () => {
  const steps = [];
  const program = (host) => {
    const queue = eagerQueue({});
    function* waiting() {
      yield () => host.timers.sleep(100);
      steps.push("waited");
    }
    function* first() {
      yield () => void queue.run(waiting());
      steps.push("first");
    }
    host.timers.after(1_000, () => void queue.run(first()), { sync: true });
  };
  await withNodeEngine({ isCheckingClaims: true }, async (engine) => {
    const control = new Control({ seed: "queue", engine });
    control.addHost({ name: "n", program });
    control.boot("n", true);
    await control.run(10_000);
  });
  expect(steps).toEqual(["first", "waited"]);
});
