/** What a run of episodes has covered. */
import type { EpisodeReport, Finding, RouteGap } from "../../run/episodes.ts";
import { isWriteStep, namesOf, type Step } from "../flows/flow.ts";
import type { Context } from "./episode.ts";
import { shownStatement } from "./evidence.ts";
import { type Execution, messagesOf } from "./execution.ts";

export class Tally {
  readonly routes: Set<string> = new Set();
  readonly gaps: Set<string> = new Set();
  readonly notes: Set<string> = new Set();
  readonly leftOut: Set<string> = new Set();
  readonly effective: Set<string> = new Set();
  readonly ineffective: Map<string, string> = new Map();
  readonly untested: Map<string, string> = new Map();
  episodes = 0;
  schedules = 0;

  /** `reason`: why the step does not test its route; null if it does. One that expects a refusal never does. */
  record(step: Step, reason: string | null): void {
    for (const name of (step.status ?? 200) < 400 ? namesOf(step) : [])
      if (reason === null) this.effective.add(name);
      else this.ineffective.set(name, reason);
  }

  onExecution({ lab, step, route }: Context["bench"], execution: Execution): void {
    this.episodes++;
    const { missed } = execution;
    const objection = lab.pace?.objectionTo(messagesOf(execution));
    if (objection) this.onUntested(step, objection);
    if (missed === undefined) return;
    const reason = `a suspension was not reached: ${shownStatement(missed.text)}`;
    // A read comes and goes with a cache, and the holds next to it are still tested.
    if (missed.statement.writes.length > 0 || missed.statement.role === "commit") this.onUntested(step, reason);
    else this.gaps.add(`${route}: ${reason}`);
  }

  onUntested(step: Step, reason: string): void {
    for (const name of namesOf(step)) this.untested.set(name, reason);
  }

  reportOf(findings: readonly Finding[], missed: readonly string[]): EpisodeReport {
    const { routes, gaps, notes, leftOut, effective, ineffective, untested, episodes, schedules } = this;
    return {
      routes: [...routes],
      missed: [...new Set(missed)],
      effective: [...effective],
      ineffective: gapsOf(ineffective),
      untested: gapsOf(untested),
      leftOut: [...leftOut],
      episodes,
      schedules,
      gaps: [...gaps],
      findings,
      notes: [...notes],
    };
  }
}

export function whyIneffective(
  { bench, solo }: Pick<Context, "bench" | "solo">,
  ignore: readonly string[],
): string | null {
  if (solo.crashes.length > 0) return "it ends the program";
  const changed = solo.change.changed.map(({ collection }) => collection.name);
  const isCompared = (name: string): boolean => !ignore.includes(name) && !bench.noise.collections.has(name);
  if (!isWriteStep(bench.step) || changed.some(isCompared)) return null;
  return changed.length === 0
    ? "it changed no data that Seedbed can see"
    : `it changed only ${changed.join(", ")}, which is not compared`;
}

function gapsOf(reasons: ReadonlyMap<string, string>): RouteGap[] {
  return [...reasons].map(([route, reason]) => ({ route, reason }));
}
