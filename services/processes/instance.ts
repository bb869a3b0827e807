/** One running copy of an application with its servers, which executes runs of episodes one after another. */
import { EPISODES_TIME_FACTOR, episodeNumber, episodeSeed } from "../../run/episodes/episodes.ts";
import type { RunInput, RunOutcome } from "../../run/result.ts";
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { StoreError } from "../../servers/store.ts";
import { Baseline } from "../episodes/baseline.ts";
import { shownStatement } from "../episodes/evidence.ts";
import { Harness } from "../episodes/harness.ts";
import { type EpisodeValue, planEpisodes } from "../episodes/plan.ts";
import { type Rules, Runner } from "../episodes/runner.ts";
import { WALK } from "../episodes/scenario.ts";
import { walker } from "../episodes/walk.ts";
import { namesOf, type Step } from "../flows/flow.ts";
import { type Group, groupsOf } from "./budget.ts";
import { type Launch, microseconds, type Processes } from "./definition.ts";
import { outcomeOf } from "./outcome.ts";
import { RealDeployment } from "./real-deployment.ts";
import type { Prepared } from "./stack.ts";
import { TimeLimitError, within } from "./time-limit.ts";

export type Subject = { readonly definition: Processes & Launch; readonly rules: Rules };

export class Instance {
  readonly deployment: RealDeployment;
  progress = "";
  readonly #subject: Subject;
  readonly #harness: Harness;
  readonly #baseline: Baseline = new Baseline();
  readonly #onProgress: (text: string) => void;
  #runner!: Runner;
  #hasStarted = false;

  constructor(subject: Subject, prepared: Prepared, onProgress: (text: string) => void = () => {}) {
    const deployment = new RealDeployment(subject.definition, prepared);
    this.deployment = deployment;
    this.#subject = subject;
    this.#onProgress = (text) => {
      this.progress = text;
      onProgress(text);
    };
    this.#harness = new Harness({
      host: deployment.stack.host,
      deployment,
      tap: deployment.tap,
      settleUs: deployment.pace.settleUs,
      compare: subject.rules.compare,
      onGap: (gap) => this.#runner.tally.onGap(gap),
      onLeftOut: (what) => void this.#runner.tally.leftOut.add(what),
    });
  }

  /**
   * True if the last run stopped with an error. The instance's state is then unknown, so it must not be reused.
   */
  get isBroken(): boolean {
    return this.#runner.fatalError !== null;
  }

  /**
   * Executes one run. No time budget applies if the input lists its own workload. Rejects with UsageError if the
   * application does not start.
   */
  async execute(input: RunInput, runMsMax?: number): Promise<RunOutcome> {
    const { operations, isExhaustive } = planOf(this.#subject, input);
    const outcomes = new Map<PlannedOperation, Outcome>();
    this.#runner = new Runner({ ...this.#subject.rules, isExhaustive }, this.#baseline);
    const isUnlimited = isExhaustive || input.workload !== undefined;
    const work = Promise.race([this.#execute(operations, isUnlimited, outcomes), this.deployment.stack.failed]);
    const what = "killed: time. With this --run-timeout, the run did not end";
    await (runMsMax === undefined ? work : within(EPISODES_TIME_FACTOR * runMsMax, what, work)).catch((error) => {
      if (!(error instanceof TimeLimitError)) throw error;
      this.#runner.fatalError = error.message;
      for (const step of operations.flatMap((each) => (outcomes.has(each) ? [] : (this.#stepOf(each) ?? []))))
        this.#runner.tally.onUntested(step, "unfinished", "its episodes did not finish");
    });
    return outcomeOf(this.#subject.definition, input.seed, this.#runner, outcomes);
  }

  #stepOf({ value }: PlannedOperation): Step | undefined {
    const { flow, step } = (value ?? {}) as EpisodeValue;
    return this.#subject.rules.flows.find(({ name }) => name === flow)?.steps[step];
  }

  async #execute(
    operations: readonly PlannedOperation[],
    isUnlimited: boolean,
    outcomes: Map<PlannedOperation, Outcome>,
  ): Promise<void> {
    const { rules } = this.#subject;
    if (!this.#hasStarted) await this.deployment.processes.start(this.#onProgress);
    this.#hasStarted = true;
    if (operations[0]?.f === WALK) {
      const client = walker(this.#harness, rules, () => this.deployment.stack.lines.splice(0));
      for (const operation of operations) outcomes.set(operation, await client.invoke(operation));
    } else {
      await this.#profile(operations);
      for (const group of groupsOf(operations, rules.flows)) await this.#perform(group, isUnlimited, outcomes);
      this.#reportLimits();
    }
  }

  /**
   * Records the fault-free profile of the run's flow in advance, so that this does not count against any time budget.
   */
  async #profile([first]: readonly PlannedOperation[]): Promise<void> {
    const flow = this.#subject.rules.flows.find(({ name }) => name === Object(first?.value).flow);
    if (flow === undefined || this.#baseline.profiles.has(flow)) return;
    this.#onProgress(`watching the ${flow.steps.length} steps of a flow without faults`);
    await this.#baseline.profilesOf(this.#harness, flow).catch((error) => {
      if (!(error instanceof StoreError)) throw error;
      this.#runner.fatalError = error.message;
    });
  }

  async #perform(group: Group, isUnlimited: boolean, outcomes: Map<PlannedOperation, Outcome>): Promise<void> {
    const harness = this.#harness;
    const runner = this.#runner;
    const { budget = "15s" } = this.#subject.definition;
    const spentUs = (): number => harness.nowUs - harness.recoveringUs;
    const endUs = spentUs() + microseconds(budget) * group.budgets;
    for (const operation of group.operations) {
      const step = this.#stepOf(operation);
      const route = step === undefined ? (operation.key ?? "") : namesOf(step).join(", ");
      harness.isOverdue = () => {
        if (isUnlimited || spentUs() < endUs) return false;
        // A route with a finding counts as tested even so, since the confirmation may have used up the time.
        if (group.isEssential && runner.report.findings.length === 0)
          runner.tally.onUntested(step!, "budget", `its ${group.title} did not finish within the budget`);
        else
          runner.tally.onGap({
            subject: route,
            // The state search has no natural end, so running out of time there is a "limit", which does not prevent a
            // pass.
            kind: operation.f === "search" ? "limit" : "budget",
            reason: `${operation.f === "search" ? "other states" : group.title} beyond the budget of ${budget}`,
          });
        return true;
      };
      this.#onProgress(`${route}: ${group.title}`);
      outcomes.set(operation, await runner.perform(harness, operation));
      for (const { text } of this.deployment.tap.substituteWrites.splice(0))
        runner.tally.onUntested(
          step!,
          "suspensions",
          `a suspension was not reached: it sometimes sends ${withoutValues(text)} instead`,
        );
      const [unusual] = step === undefined ? [] : this.deployment.tap.unusualWritesOf(step);
      if (unusual)
        runner.tally.onGap({
          subject: route,
          kind: "suspensions",
          reason: `races of writes that are sent only sometimes, such as ${withoutValues(unusual.text)}`,
        });
    }
  }

  #reportLimits(): void {
    const { tally } = this.#runner;
    const { tap, stack } = this.deployment;
    // Polling of Redis is only a "limit": it is usually the upkeep of a queue, whose jobs the episodes do test.
    for (const { from, to, text } of tap.background.values())
      tally.onGap({
        subject: from,
        kind: to === "redis" ? "limit" : "jobs",
        reason: `races with a poller's ${withoutValues(text)}`,
      });
    for (const gap of stack.gaps.values()) tally.onGap(gap);
    tally.leftOut.add(
      `files${stack.prepared.workspace.isCopy ? ", which are never reset" : ""}, mail and outside calls (real processes)`,
    );
  }
}

/**
 * Returns the operations of the run that a seed names, or the input's own workload. Throws UsageError if there is no
 * such run.
 */
export function planOf(
  { definition, rules }: Subject,
  { seed, workload }: RunInput,
): { readonly operations: readonly PlannedOperation[]; readonly isExhaustive: boolean } {
  const number = episodeNumber(seed) ?? 0;
  const isExhaustive = seed === episodeSeed(number, true);
  const runs = planEpisodes(rules.flows, isExhaustive, true);
  const operations = workload ?? runs[number - 1];
  if (operations !== undefined) return { operations, isExhaustive };
  throw new UsageError(
    `${definition.name} runs real processes. Its only seeds are episodes/1 to episodes/${runs.length}.`,
  );
}

function withoutValues(text: string): string {
  return shownStatement(text.replace(/'[^']*'|\b\d[\w.]*/g, "?"));
}
