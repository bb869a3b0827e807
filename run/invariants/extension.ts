/** The extension that evaluates a scenario's `invariants`, and records the hosts' states in a trace. */
import { thin, type Verdict } from "../../checkers/verdict.ts";
import { STATE_RESET } from "../../sim/channel.ts";
import { PART_PREFIX } from "../../sim/handles.ts";
import { unknownVerdict, validVerdict } from "../checks.ts";
import type { Extension, Findings } from "../extension.ts";
import { boundsOf } from "../resolve.ts";
import type { Remark } from "../result.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";
import { SettingError } from "../settings.ts";
import { SCENARIO_PROPERTY } from "../verdict/run-error.ts";
import { InvariantChecker } from "./checker.ts";
import { Invariant } from "./invariant.ts";

const PROPERTY = "states-exposed";
const NO_STATE = 'no host has exposed a state to the invariants: call observe("state", () => …) in each program';

export function invariants({ invariants = {} }: Scenario): Extension {
  /**
   * The invariant checkers by name prefix. A composition of scenarios has one checker for each part. Any other scenario
   * has a single checker, under the empty prefix.
   */
  const checkers = new Map<string, InvariantChecker>();
  return {
    setUp(run) {
      const checked = run.hasMonitors ? Object.entries(invariants) : [];
      const { control, options } = run;
      if (checked.length === 0 && !control.world.isTracing) return;
      const onFailure = options.goesOnAfterMonitors === true ? () => {} : run.stopEarly;
      const checkerOf = (marked: unknown): InvariantChecker => {
        const prefix: string = Object(marked)[PART_PREFIX] ?? "";
        if (!checkers.has(prefix)) checkers.set(prefix, new InvariantChecker(control, prefix.slice(0, -1), onFailure));
        return checkers.get(prefix)!;
      };
      // Invariants cannot read the clients' calls in a run of episodes. There, an operation is a whole group of
      // executions, and not a call that the system has received.
      const hasCalls = (): boolean => !run.isOfEpisodes;
      for (const [name, holds] of checked) checkerOf(holds).invariants.push(new Invariant(name, holds, hasCalls));
      control.world.listen({
        onState: (boot, read) => checkerOf(read).states.expose(boot, read),
        afterEvent: (owner) => {
          for (const checker of checkers.values()) checker.afterEvent(owner);
        },
      });
      control.onLifecycle((host, change) => {
        for (const checker of checkers.values()) checker.noteLifecycle(host, change);
      });
      if (checked.length === 0) return;
      control.world.onObservation(STATE_RESET, () => checkerOf(null).reset());
      followCalls(run, checkers);
    },
    findings: (run) => findingsOf([...checkers.values()], run),
    remarks: () => [...checkers.values()].flatMap(leftOutChecks),
  };
}

function followCalls(run: Run, checkers: ReadonlyMap<string, InvariantChecker>): void {
  run.workload.onRecord = (host, record, event) => {
    if (run.isOfEpisodes) return;
    for (const [prefix, checker] of checkers)
      if (prefix === "") checker.noteCall(host, record, event);
      else if (event.f.startsWith(prefix))
        checker.noteCall(host, record, { ...event, f: event.f.slice(prefix.length) });
  };
}

function leftOutChecks(checker: InvariantChecker): Remark[] {
  const { due, leftOut } = checker.checks;
  if (leftOut === 0) return [];
  const subject = checker.largestInput();
  const remedy =
    subject === "calls" ? "a run with fewer calls gets more checks" : "expose only the part that they need";
  return [{ kind: "skipped-invariants", subject, remedy, share: { count: leftOut, of: due } }];
}

/**
 * Throws SettingError if an invariant has read a host that the scenario always has, and that a given setting has
 * removed. That is a mistake in the command, and not in the test.
 */
function demandHost({ name, absentHost }: Invariant, { scenario, context }: Run): void {
  const [, letter, number] = /^([nc])([1-9]\d*)$/.exec(absentHost ?? "") ?? [];
  const setting = letter === "n" ? "nodes" : "clients";
  const count = context.settings[setting];
  if (letter === undefined || Number(number) <= count || Number(number) > boundsOf(scenario, setting)[0]!) return;
  throw new SettingError(`${setting} cannot be ${count}: the invariant "${name}" reads the state of ${absentHost}.`);
}

function findingsOf(checkers: readonly InvariantChecker[], run: Run): Findings {
  const { error, scenario } = run;
  if (error !== null) return {};
  const verdicts: Verdict[] = [];
  const untested: Verdict[] = [];
  const idle: { [name: string]: string | null } = {};
  for (const checker of checkers) {
    // Without invariants, a checker only brings the trace up to date.
    checker.finish();
    if (checker.invariants.length === 0) continue;
    const { failure, states } = checker;
    if (failure !== null) verdicts.push(failure);
    const [unread = states.latest.size === 0 ? NO_STATE : null] = states.startErrors.values();
    if (unread !== null) untested.push(thin(unknownVerdict(PROPERTY, 0, unread)));
    for (const invariant of checker.invariants) {
      const { name, evaluations } = invariant;
      if (failure?.checker === SCENARIO_PROPERTY) demandHost(invariant, run);
      if (name === failure?.checker) continue;
      const why = unread ?? invariant.whyIdle(states.copier.fields);
      verdicts.push(validVerdict(name, why === null ? evaluations : 0));
      if (scenario.acceptedGaps?.includes(`monitors: ${name}`) !== true) idle[name] = why;
    }
  }
  return { verdicts, untested, idle };
}
