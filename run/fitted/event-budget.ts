/** Lets an extension look at a run after a number of events, and then continue it with an unchanged digest. */
import type { Run } from "../run.ts";

/**
 * Executes `step` until the run has had `events` events in all. Returns true if that has interrupted the step, which
 * the caller may then execute again. The run's own limit on events ends it as usual.
 */
export async function exceedsEvents(run: Run, events: number, step: () => Promise<void>): Promise<boolean> {
  const { world } = run.control;
  const { eventsMax } = run.limits;
  world.reconfigure({ eventsMax: Math.min(eventsMax, events) });
  await step();
  world.reconfigure({ eventsMax });
  if (!run.isOutOfEvents || events >= eventsMax) return false;
  run.isOutOfEvents = false;
  return true;
}
