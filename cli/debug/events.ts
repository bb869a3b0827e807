/** Follows the events of a run from outside of the simulator. */
import type { Scenario } from "../../run/scenario.ts";

/** An event, as a breakpoint's condition sees it. The host is null in an event of the scenario itself. */
export type Moment = { readonly event: number; readonly host: string | null; readonly timeMs: number };

/** The scenario, calling back just before the handler of each event, and with null when none runs. It changes no digest. */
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
