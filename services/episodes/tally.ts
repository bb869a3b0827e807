/** Accumulates what a run of episodes has tested and left untested, for its report. */
import { type EpisodeReport, type Finding, gapText } from "../../run/episodes/episodes.ts";
import { isWriteStep, namesOf, type Step } from "../flows/flow.ts";
import type { Gap, GapKind } from "../gaps.ts";
import type { Context } from "./episode.ts";
import { shownStatement } from "./evidence.ts";
import { type Execution, messagesOf } from "./execution.ts";

export class Tally {
  readonly routes: Set<string> = new Set();
  readonly notes: Set<string> = new Set();
  readonly leftOut: Set<string> = new Set();
  readonly effective: Set<string> = new Set();
  readonly ineffective: Map<string, string> = new Map();
  readonly writing: Set<string> = new Set();
  readonly failing: Set<string> = new Set();
  readonly #untested: Map<string, Omit<Gap, "subject">> = new Map();
  readonly #gaps: Map<string, Gap> = new Map();
  episodes = 0;
  schedules = 0;

  /**
   * Records whether a step tests its route. `reason` says why not, and is null if it does. A step that expects a
   * refusal is ignored.
   */
  record(step: Step, reason: string | null): void {
    for (const name of (step.status ?? 200) < 400 ? namesOf(step) : [])
      if (reason === null) this.effective.add(name);
      else this.ineffective.set(name, reason);
  }

  onExecution({ harness, step, route }: Context["executor"], execution: Execution): void {
    this.episodes++;
    const { missed } = execution;
    const untestableReason = harness.pace.whyUntestable(messagesOf(execution));
    if (untestableReason) this.onUntested(step, "data", untestableReason);
    if (missed === undefined) return;
    const reason = `a suspension was not reached: ${shownStatement(missed.text)}`;
    // A missed write or commit leaves the route untested. A missed read is only a gap: it depends on a cache, and the
    // suspensions next to it are still tested.
    if (missed.statement.writes.length > 0 || missed.statement.role === "commit")
      this.onUntested(step, "suspensions", reason);
    else this.onGap({ subject: route, kind: "suspensions", reason });
  }

  onGap(gap: Gap): void {
    this.#gaps.set(`${gap.kind} ${gapText(gap)}`, gap);
  }

  onUntested(step: Step, kind: GapKind, reason: string): void {
    for (const name of namesOf(step)) {
      // Keep an earlier gap of another kind as a separate record, so that accepting the route's last gap does not hide
      // it.
      const earlier = this.#untested.get(name);
      if (earlier !== undefined && earlier.kind !== kind) this.onGap({ subject: name, ...earlier });
      this.#untested.set(name, { kind, reason });
    }
  }

  reportOf(findings: readonly Finding[], missed: readonly string[]): EpisodeReport {
    const { routes, notes, leftOut, effective, ineffective, episodes, schedules } = this;
    const gapRecords = [...this.#gaps.values()];
    return {
      routes: [...routes],
      missed: [...new Set(missed)],
      effective: [...effective],
      ineffective: [...ineffective].map(([route, reason]) => ({ route, reason })),
      untested: [...this.#untested].map(([route, gap]) => ({ route, ...gap })),
      leftOut: [...leftOut],
      episodes,
      schedules,
      gaps: gapRecords.map(gapText),
      gapRecords,
      writing: [...this.writing],
      failing: [...this.failing],
      findings,
      notes: [...notes],
    };
  }
}

export function hasWritten({ executor, solo }: Pick<Context, "executor" | "solo">, ignore: readonly string[]): boolean {
  return solo.change.changed.some(
    ({ collection: { name } }) => !ignore.includes(name) && !executor.noise.collections.has(name),
  );
}

export function whyIneffective(
  { executor, solo }: Pick<Context, "executor" | "solo">,
  ignore: readonly string[],
): string | null {
  if (solo.crashes.length > 0) return "it ends the program";
  if (!isWriteStep(executor.step) || hasWritten({ executor, solo }, ignore)) return null;
  const changed = solo.change.changed.map(({ collection }) => collection.name);
  return changed.length === 0
    ? "it changed no data that Seedbed can see"
    : `it changed only ${changed.join(", ")}, which is not compared`;
}
