/**
 * Runs every boot of a host as a process of a simulated machine (runtime/guests/machines/). If a process busy-waits for
 * another process, the run's verdict is unknown instead of failed, because the simulator cannot end that wait.
 */
import type { Verdict } from "../../checkers/verdict.ts";
import { CHILD_POINT, childrenIn } from "../../nemesis/kinds/children.ts";
import type { Undecided } from "../../runtime/engine/undecided.ts";
import { watchChildren } from "../../runtime/guests/machines/children.ts";
import { Machines } from "../../runtime/guests/machines/machines.ts";
import { Reordering } from "../../runtime/guests/machines/reordering.ts";
import { unknownVerdict } from "../checks.ts";
import { callScenario } from "../definition/checked-scenario.ts";
import type { Extension } from "../extension.ts";
import type { ChildOptions } from "../fitted/child-kills.ts";
import type { Scenario } from "../scenario.ts";
import { layoutOf, problemWithLayout } from "./layout.ts";
import { type OrderOptions, tryOtherOrders } from "./other-order.ts";

/** The property that is reported as unknown if a process waits synchronously for another. */
const BLOCKING_WAIT = "blocking-wait";
/** The property that is reported as unknown if two conflicting file calls could not be tried in the other order. */
const FILE_RACE = "file-race";

export function machines(scenario: Scenario): Extension {
  let all: Machines | undefined;
  let wait: string | null = null;
  let failure = "";
  return {
    confirm: tryOtherOrders,
    setUp({ control, context, options, stopEarly }) {
      const layout = callScenario("machines()", () => {
        const given = layoutOf(scenario, context);
        const problem = given && problemWithLayout(given, scenario.nodeNames);
        if (problem) throw new RangeError(problem);
        return given;
      });
      if (layout === null) return;
      const onEndlessWait = (endless: string): void => {
        wait ??= endless;
        stopEarly();
      };
      const { reversed, endsAtChild } = options as OrderOptions & ChildOptions;
      all = new Machines(control, layout, onEndlessWait, new Reordering(reversed, stopEarly));
      const children = watchChildren(control, all, (root) => {
        control.world.point("mark", CHILD_POINT, root.incarnation);
        if (endsAtChild?.(root.host.name, context)) stopEarly();
      });
      childrenIn.set(control, children);
    },
    sharesWith: (host) => all?.sharesWith(host),
    findings: ({ options }) => ({
      undecided: wait === null ? undefined : undecidedBy(wait, failure),
      untested: untriedOrder(options),
    }),
    outcome(_run, take) {
      // Apply the file calls that are still pending, which also checks their predicted results against the disk.
      for (const { timeline } of all?.all ?? []) timeline?.flush();
      const outcome = take();
      // A synchronous loop that waits for another process may give up at a deadline, because no other process can run
      // during it. On Linux the wait could have succeeded, so a failure after such a wait is reported as unknown.
      const expired = all?.all.find(({ waits }) => waits.first !== null)?.waits.first;
      if (outcome.result.verdict !== "failed" || expired == null) return outcome;
      const { name, reason } = outcome.result.properties.find(({ verdict }) => verdict === "invalid")!; // The run has failed.
      failure = `The run then violated ${name}, which that wait may explain: ${reason.split("\n", 1)[0]}\n`;
      wait = expired;
      return take();
    },
  };
}

function untriedOrder({ irreversible }: OrderOptions): Verdict[] {
  if (irreversible === undefined) return [];
  const reason = `the run could not be repeated with ${irreversible.description}\nMake the second call asynchronous, so that one run can show both orders.`;
  return [unknownVerdict(FILE_RACE, 0, reason)];
}

/** Explains why a run with a busy-wait has no verdict. `failure` names a property that failed later, or is empty. */
function undecidedBy(wait: string, failure: string): Undecided {
  return {
    property: BLOCKING_WAIT,
    cause: `${wait}, and a simulation cannot run another process in the middle of a callback`,
    remedy: `${failure}Wait with a timer or an await between the attempts, or use the library's asynchronous function.`,
  };
}
