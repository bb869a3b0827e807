/**
 * Adds to a run's outcome the packages that unmodified programs (runtime/guests/) loaded, and makes the run unknown if
 * one of Seedbed's own servers (servers/) cannot serve it.
 */
import { guestUse } from "../../runtime/guest-bridge/guest-use.ts";
import type { Undecided } from "../../runtime/engine/undecided.ts";
import type { Extension } from "../extension.ts";
import { watchUndecided } from "../verdict/undecided.ts";

/**
 * Returns the extension for guest programs and Seedbed's own servers. Every run has it, because any program may start
 * either.
 */
export function guests(): Extension {
  let undecided: () => Undecided | undefined;
  return {
    setUp(run) {
      undecided = watchUndecided(run.control, run.stopEarly);
    },
    findings: () => ({ undecided: undecided() }),
    outcome(_run, take) {
      const outcome = take();
      return guestUse.packages.size === 0 ? outcome : { ...outcome, packages: Object.fromEntries(guestUse.packages) };
    },
  };
}
