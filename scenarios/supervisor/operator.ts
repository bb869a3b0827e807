/**
 * The operator of the supervisor's scenarios. A reseed waits while a member's data may hold writes that the seed lacks.
 * If that outlasts every fault, the data is unreadable or diverges, and the operator deletes it as the manual describes.
 */
import type { Host } from "../../sim/host.ts";
import { type Driver, nameOf, type Task } from "../../systems/supervisor/driver.ts";

/** Returns a driver that deletes a task's data once the scheduler has waited for it for `patienceUs`. */
export function operated(host: Host, driver: Driver, waitsFor: () => string, patienceUs: number): Driver {
  let wait = { text: "", sinceUs: 0 };
  const stop = async (task: Task): ReturnType<Driver["stop"]> => {
    await driver.destroy(task);
    return await driver.stop(task);
  };
  return {
    ...driver,
    stop: (task) => {
      const nowUs = host.clock.monotonicUs();
      if (waitsFor() !== wait.text) wait = { text: waitsFor(), sinceUs: nowUs };
      const isGivenUp = wait.text.includes(`${nameOf(task)} on `) && nowUs - wait.sinceUs > patienceUs;
      if (isGivenUp) host.mark("supervisor.data-given-up");
      return isGivenUp ? stop(task) : driver.stop(task);
    },
  };
}
