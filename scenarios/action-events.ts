/**
 * Builds the event mapping for checking a trace against a specification whose actions have the same names as the
 * events.
 */
import type { EventMapping } from "../tla/index.ts";

/**
 * Maps each event to the specification's action of the same name. The initial "start" event is skipped, so the
 * specification defines the initial state.
 */
export function actionEvents(actions: readonly string[]): Record<string, EventMapping> {
  return {
    start: { kind: "skip" },
    ...Object.fromEntries(actions.map((action) => [action, { kind: "action", action }])),
  };
}
