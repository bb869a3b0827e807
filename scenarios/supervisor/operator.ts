/**
 * The simulated operator of the supervisor's scenarios. To reseed a cluster is to rebuild it from one member's data. A
 * reseed waits while another member's data may hold writes that this source lacks. If the wait outlasts every fault,
 * that data is unreadable or has diverged, and the operator deletes it as the manual describes.
 */
import type { Host } from "../../sim/host.ts";
import { type Driver, nameOf, type Task } from "../../systems/supervisor/driver.ts";

/**
 * Wraps `driver` so that stopping a task also deletes its data, once the scheduler has waited for that task for longer
 * than `patienceUs`. `waitsFor` returns the scheduler's description of what it is waiting for.
 */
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
