import { expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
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
  await play(cluster(1, program), (t) => t.until("both works", () => steps.length === 2));
  expect(steps).toEqual(["first", "waited"]);
});
