/** Lets the debugger support observe a run's events from outside the simulator. */
import type { Scenario } from "../../run/scenario.ts";

/**
 * The current simulator event, as a breakpoint's condition sees it. `host` is null for an event of the scenario itself.
 */
export type Moment = { readonly event: number; readonly host: string | null; readonly timeMs: number };

/**
 * Wraps a scenario so that `onEvent` is called just before each event's handler, and with null when no handler is
 * running. The run's digest does not change.
 */
export function withEvents(scenario: Scenario, onEvent: (moment: Moment | null) => void): Scenario {
  const watch: Scenario["watch"] = (control, context, options) => {
    const { world } = control;
    const { setCurrent } = world.engine;
    world.engine.setCurrent = (globals) => {
      const host = globals?.isTestSide === true ? null : globals?.hostName;
      setCurrent(null);
      onEvent(host === undefined ? null : { event: world.eventCount, host, timeMs: world.nowUs / 1000 });
      setCurrent(globals);
    };
    return scenario.watch?.(control, context, options) ?? {};
  };
  return { ...scenario, watch };
}
