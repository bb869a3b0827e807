/**
 * The client of a run of episodes. It executes each operation, and confirms any finding by repeating the episode after
 * a restart of the programs.
 */
import type { EpisodeReport, Finding } from "../../run/episodes/episodes.ts";
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";
import { type Flow, isExpected, namesOf } from "../flows/flow.ts";
import type { GapKind } from "../gaps.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { StoreError } from "../../servers/store.ts";
import { Baseline } from "./baseline.ts";
import { Executor } from "./executor.ts";
import type { Execution } from "./execution.ts";
import { leftOutBy } from "./comparison.ts";
import { crash } from "./crashes.ts";
import { type CheckName, type Context, costOf, halfDoneCause, hasCostlyBoots } from "./episode.ts";
import { acceptedIn, adding, type Found, noteRecurrences, recurrenceOf } from "./found.ts";
import { evidenceOf, responseText, withSetup } from "./evidence.ts";
import { isStoring } from "./footprints.ts";
import type { Harness } from "./harness.ts";
import { leak, reportTransaction } from "./leaks.ts";
import { loseReplies } from "./lost-replies.ts";
import { outage } from "./outages.ts";
import { asOtherAccount, type EpisodeValue, isTested, partnersOf } from "./plan.ts";
import { routesOf } from "./race-verdict.ts";
import { race } from "./races.ts";
import { repeatsTestedStep } from "./reduction.ts";
import { repeat } from "./repeats.ts";
import { type Conflict, searchStates } from "./states/search.ts";
import { hasWritten, Tally, whyIneffective } from "./tally.ts";
import { raceJob, raceOnReplicas } from "./replicas.ts";
import { isJob } from "../jobs/job-steps.ts";

export type Rules = {
  readonly flows: readonly Flow[];
  readonly ignore: readonly string[];
  readonly compare: readonly string[];
  readonly accept: readonly string[];
  /** The routes whose steps may fail without faults, without being reported as `missed`. */
  readonly skipped: readonly string[];
  readonly isExhaustive?: boolean;
  readonly searchesStates?: boolean;
};

/** A step under test: its executor, its execution without a concurrent request, and its findings so far. */
type StepState = { readonly executor: Executor; readonly solo: Execution; readonly found: Found };

const EPISODES: { readonly [f: string]: (context: Context, value: EpisodeValue) => Promise<void> } = {
  job: (context, { step }) => raceJob(context, step),
  during: (context, value) => race(context, { index: value.with!, hasOtherValues: false }),
  race: (context, value) =>
    raceOnReplicas(context, {
      index: value.with!,
      hasOtherValues: value.hasOtherValues === true,
      asOther: value.hasOtherAccount && asOtherAccount(context.executor.flow, value.step),
    }),
  repeat: async (context) => {
    await repeat(context);
    await loseReplies(context);
  },
  leak,
  crash: (context, { isAlways }) => crash(context, isAlways === true),
  outage: (context, { isAlways }) => outage(context, isAlways === true),
  // Races a step that is not a tested write, such as a GET, if it changes something like a cache, a counter or a
  // session.
  other: async (context, { step }) => {
    if (context.solo.change.changed.length === 0 && !context.isExhaustive && !context.searchesStates) return;
    for (const index of [step, ...partnersOf(context.executor.flow, step)])
      if (!(context.executor.harness.pace.rules.endsEarly && context.isDone()))
        await race(context, { index, hasOtherValues: false });
  },
};

export class Runner {
  /** The number of schedules tested so far, for each check. */
  readonly schedules: Map<CheckName, number> = new Map();
  /** The error that stopped the run, or null if there is none. */
  fatalError: string | null = null;
  /** Why the run's write could not be tested, or null if it could. */
  untested: string | null = null;
  readonly tally: Tally = new Tally();
  readonly #rules: Rules;
  readonly #findings: Finding[] = [];
  readonly #missed: string[] = [];
  /**
   * The keys of the findings that need no further confirmation, because they were already confirmed, refuted or
   * accepted.
   */
  readonly #decided: Set<string> = new Set();
  /** The pairs of routes for which an `as-if-serial` violation has been found. */
  readonly #racing: Set<string> = new Set();
  readonly #baseline: Baseline;
  #stepState: StepState | null = null;

  constructor(rules: Rules, baseline: Baseline = new Baseline()) {
    this.#baseline = baseline;
    this.#rules = rules;
  }

  get report(): EpisodeReport {
    return this.tally.reportOf(this.#findings, this.#missed);
  }

  async perform(harness: Harness, operation: PlannedOperation): Promise<Outcome> {
    const { f, value } = operation;
    if (this.fatalError !== null) return { type: "fail", error: "an earlier episode could not be tested" };
    const given = (value ?? {}) as EpisodeValue;
    const flow = this.#rules.flows.find(({ name }) => name === given.flow);
    const steps = f === "race" ? [given.step, given.with] : [given.step];
    try {
      if (
        flow === undefined ||
        !(f === "search" || Object.hasOwn(EPISODES, f)) ||
        steps.some((i) => flow.steps[i!] === undefined)
      )
        throw new StoreError(`The flows have no episode ${f} ${JSON.stringify(value)}.`);
      await this.#perform(harness, operation, flow, given);
      return this.untested === null ? { type: "ok" } : { type: "fail", error: this.untested };
    } catch (error) {
      const isKnown = error instanceof StoreError || error instanceof UsageError;
      this.fatalError = isKnown ? error.message : `This is a bug in Seedbed. ${(error as Error).stack}`;
      const step = flow?.steps[given.step];
      if (step !== undefined) this.tally.onUntested(step, "unfinished", "its episodes did not finish");
      return { type: "fail", error: this.fatalError.split("\n")[0]! };
    }
  }

  async #perform(harness: Harness, operation: PlannedOperation, flow: Flow, value: EpisodeValue): Promise<void> {
    const { f, key: subject = "" } = operation;
    const onGap = (kind: GapKind, reason: string): void => this.tally.onGap({ subject, kind, reason });
    const { change, crashesOrLeaks, status, works, requested } = (await this.#baseline.profilesOf(harness, flow))[
      value.step
    ]!;
    if (
      f === "search" &&
      (!works || crashesOrLeaks || (change.changed.length === 0 && !isTested(flow.steps[value.step]!)))
    )
      return;
    if (f === "other")
      this.tally.record(flow.steps[value.step]!, works ? null : `it gets ${status ?? "no response"} without any fault`);
    const writes = change.changed.length > 0 || (this.#rules.searchesStates && requested.some(isStoring));
    if (f === "other" && !writes && !crashesOrLeaks && !this.#rules.isExhaustive) return;
    if (f === "during" && !works) return onGap("jobs", "races with a job that has to run before it");
    if (value.omitted !== undefined) onGap("budget", `${value.omitted} more of its steps`);
    if (value.like !== undefined && !works) return onGap("routes", "a later step, which fails without any fault");
    if (repeatsTestedStep(value, this.#baseline.profiles.get(flow)!) || harness.isOverdue()) return;
    if (this.#stepState?.executor.step !== flow.steps[value.step])
      this.#stepState = await this.#open(harness, flow, value.step, false);
    const stepState = this.#stepState!;
    const { executor, solo } = stepState;
    if (f === "search")
      return searchStates(this.#contextOf(stepState, null), {
        initial: this.#baseline.start!.initial,
        flows: this.#rules.flows,
        isRacing: (a, b) => this.#racing.has(routesOf(a, b)),
        race: (conflict) => this.#raceFrom(harness, conflict, operation),
      });
    const isTestable =
      solo.crashes.length === 0 && (f === "other" || isExpected(executor.step, solo.sent[0]!.response!));
    if (!isTestable && solo.crashes.length === 0) {
      this.untested = `${executor.route} of the flow ${JSON.stringify(flow.name)} gets ${responseText(solo.sent[0]!)} without any fault`;
      if (![executor.route, ...namesOf(executor.step)].some((name) => this.#rules.skipped.includes(name)))
        this.#missed.push(...namesOf(executor.step));
      this.tally.record(executor.step, `it gets ${responseText(solo.sent[0]!)} without any fault`);
      return onGap(
        "routes",
        `a step of the flow ${JSON.stringify(flow.name)} gets ${responseText(solo.sent[0]!)} without any fault`,
      );
    }
    if (f !== "other") {
      if (!isJob(executor.step)) for (const name of namesOf(executor.step)) this.tally.routes.add(name);
      this.tally.record(executor.step, whyIneffective(stepState, this.#rules.ignore));
    }
    if (hasWritten(stepState, this.#rules.ignore))
      for (const name of namesOf(executor.step)) this.tally.writing.add(name);
    await this.#check(stepState, value, operation, async (context) => {
      if (isTestable) await EPISODES[f]!(context, value);
    });
  }

  async #raceFrom(
    harness: Harness,
    { flow, profiles, index, isAtLimit }: Conflict,
    operation: PlannedOperation,
  ): Promise<void> {
    const value = { flow: flow.name, step: index, with: index + 1 };
    this.#baseline.profiles.set(flow, profiles);
    // The search only samples states, so one that cannot be tested is a gap of the kind "limit", which does not prevent
    // a pass.
    const onUntested = (_kind: GapKind, reason: string): void =>
      this.tally.onGap({ subject: operation.key ?? "", kind: "limit", reason: `in another state, ${reason}` });
    await this.#check(await this.#open(harness, flow, index, false), value, operation, async (context) => {
      if (!context.executor.isAsUsual(context.solo))
        return onUntested("suspensions", "which could not be reached again");
      await race({ ...context, onUntested, searched: { isAtLimit } }, { index: value.with, hasOtherValues: false });
    });
    this.#baseline.profiles.delete(flow);
  }

  /** Runs the episode, and then confirms its new findings by running it again after a restart of the programs. */
  async #check(
    stepState: StepState,
    value: EpisodeValue,
    operation: PlannedOperation,
    episode: (context: Context) => Promise<void>,
  ): Promise<void> {
    const { executor, found } = stepState;
    const { harness, flow } = executor;
    await episode(this.#contextOf(stepState, null));
    if (value.with !== undefined && [...found.values()].some(({ check }) => check === "as-if-serial"))
      this.#racing.add(routesOf(executor.step, flow.steps[value.with]!));
    for (const what of leftOutBy(executor.noise, this.#rules.ignore)) this.tally.leftOut.add(what);
    const isCut = this.#hasEnough(stepState);
    const count = this.#findings.length;
    const wanted = [...found.keys()].filter((key) => !this.#decided.has(key));
    const accepted = acceptedIn(found, this.#rules.accept);
    if (this.#rules.searchesStates) noteRecurrences(this.#findings, found);
    found.clear();
    if (wanted.includes(`all-or-nothing: ${executor.route}`))
      this.#decided.add(`no-new-errors: ${halfDoneCause(executor.route)}`);
    for (const key of wanted) this.#decided.add(key);
    for (const key of accepted) this.tally.notes.add(`accepted: ${key}`);
    const open = wanted.filter((key) => !accepted.includes(key));
    if (open.length === 0) return;
    harness.tap.wantsSites = true;
    const fresh = await this.#open(harness, flow, value.step, true);
    await episode(this.#contextOf(fresh, open));
    harness.tap.wantsSites = false;
    // Restart if necessary, so that state which the confirmation left in memory does not affect later episodes.
    if (hasCostlyBoots(fresh.executor)) executor.reboot();
    else if (!fresh.executor.isAsUsual(await fresh.executor.execute(fresh.executor.once.script))) executor.reboot();
    const acceptedAgain = acceptedIn(fresh.found, this.#rules.accept);
    for (const key of open) {
      const again = recurrenceOf(
        key,
        fresh.found,
        (other) => this.#decided.has(other) || acceptedAgain.includes(other),
      );
      if (again !== undefined) {
        this.#decided.add(again);
        this.#findings.push({ ...withSetup(fresh.found.get(again)!, fresh.executor), operation });
        for (const name of [executor.step, flow.steps[value.with ?? value.step]!].flatMap(namesOf))
          this.tally.failing.add(name);
      } else if (executor.timeSensitive.has(key))
        this.tally.onUntested(
          executor.step,
          "suspensions",
          `a race that depends on the clock could not be confirmed (${key})`,
        );
      else this.tally.notes.add(`did not recur in a fresh boot: ${key}`);
    }
    if (isCut && this.#findings.length === count) return this.#check(stepState, value, operation, episode);
    if (isCut) this.tally.onGap({ subject: executor.route, kind: "budget", reason: "the schedules after a finding" });
  }

  #hasEnough(stepState: StepState): boolean {
    const accepted = acceptedIn(stepState.found, this.#rules.accept);
    const isNew = (key: string): boolean => !this.#decided.has(key) && !accepted.includes(key);
    return !this.#rules.isExhaustive && costOf(stepState) !== null && [...stepState.found.keys()].some(isNew);
  }

  async #open(harness: Harness, flow: Flow, index: number, isConfirming: boolean): Promise<StepState> {
    const found: Found = new Map();
    const onFinding = adding(found);
    const onExecution = (execution: Execution): void => {
      this.tally.onExecution(executor, execution);
      reportTransaction({ executor, onFinding }, execution);
    };
    const executor = new Executor({
      harness,
      flow,
      index,
      profiles: this.#baseline.profiles.get(flow)!,
      ...this.#baseline.start!,
      isConfirming,
      onExecution,
    });
    const solo = await executor.open();
    if (hasCostlyBoots(executor))
      this.tally.notes.add(`${executor.route} depends on memory or files, so each execution needs a slow restart`);
    if (solo.crashes.length > 0)
      onFinding({
        check: "no-new-errors",
        cause: `${executor.route} ends the program`,
        title: `${executor.route} ends the program without any fault`,
        remedy: "handle the error in the request, and answer with a status.",
        ...evidenceOf(solo),
      });
    return { executor, solo, found };
  }

  /**
   * Creates the context of an episode. For a confirmation, `wanted` lists the findings to reproduce, and schedules are
   * not counted again. Otherwise it is null.
   */
  #contextOf({ executor, solo, found }: StepState, wanted: readonly string[] | null): Context {
    const { ignore, compare, searchesStates = false } = this.#rules;
    return {
      executor,
      solo,
      isExhaustive: this.#rules.isExhaustive === true,
      searchesStates,
      ignore,
      compare,
      isDone: () =>
        wanted?.every((key) => found.has(key)) ??
        (this.#hasEnough({ executor, solo, found }) || executor.harness.isOverdue()),
      onSchedule: (...checks) => {
        if (wanted !== null) return;
        this.tally.schedules++;
        for (const check of checks) this.schedules.set(check, (this.schedules.get(check) ?? 0) + 1);
      },
      onFinding: adding(found),
      onNote: (note) => void this.tally.notes.add(note),
      onGap: (gap) => this.tally.onGap(gap),
      onUntested: (kind, reason) => this.tally.onUntested(executor.step, kind, reason),
      onLeftOut: (what) => void this.tally.leftOut.add(what),
    };
  }
}
