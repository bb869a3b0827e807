/** What unmodified programs (runtime/guests/) and Seedbed's own servers (servers/) add to the outcome of a run. */
import { guestUse } from "../../runtime/guest-bridge/guest-use.ts";
import type { Undecided } from "../../runtime/engine/undecided.ts";
import type { Extension } from "../extension.ts";
import { watchUndecided } from "../verdict/undecided.ts";

/** Every run has this extension, because any program may start a guest or a server. */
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
