/** The events of a trace mapping in which each event has the name of its action. */
import type { EventMapping } from "../tla/index.ts";

/** "start" is the first observation, which leaves the initial state to the specification. */
export function actionEvents(actions: readonly string[]): Record<string, EventMapping> {
  return {
    start: { kind: "skip" },
    ...Object.fromEntries(actions.map((action) => [action, { kind: "action", action }])),
  };
}
