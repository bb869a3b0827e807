/**
 * Checks liveness once more at the end of a run. After the final reads, each participant calls each write function that
 * has succeeded in the run, and must get a response. This finds a deadlock that affects only some functions, and a
 * client that never reconnects. These calls enter the history, and the final reads are repeated after them.
 */
import { retryPauseUs, simulatedClients } from "../../run/clients/client-stage.ts";
import { awaitConditions } from "../../run/deadlines.ts";
import { repeatFinalReads } from "../../run/phases.ts";
import type { Run } from "../../run/run.ts";
import type { Eventually } from "../../run/scenario.ts";
import type { Boot, CallLog, LoggedCall } from "./call-log.ts";
import { WRITES_ANSWER } from "../../run/verdict/progress.ts";
import { decideErrors, type ExcuseName } from "./excuses.ts";

/** The progress of one participant through the writes that follow the final reads. */
type WriteProgress = {
  readonly done: Set<string>;
  attempts: number;
  /** The number of consecutive attempts that did not end in time. */
  waits: number;
  /** The number of consecutive attempts whose operation did not call the write function at all. */
  skips: number;
  dueUs: number;
  awaited: string | null;
};

/**
 * The excuses for errors that stem from a transient state. A function that threw such an error should still work later.
 */
const PASSING_EXCUSES: readonly ExcuseName[] = ["start", "conflict", "load"];
/**
 * Maximum number of consecutive retries of an operation that did not call its write function. The retries and their
 * pauses use only a small part of the deadline.
 */
const SKIPS_MAX = 5;
const SKIP_PAUSE = { usMax: 1_000_000, share: 1 / 30 };

/**
 * Executes the last writes, and then looks at their effect: it waits for the liveness conditions again, and repeats the
 * final reads.
 */
export async function writeAndReadAgain(calls: CallLog): Promise<void> {
  const { run } = calls;
  // Shrinking has moved these calls into the workload, or has found that the failure does not need them.
  if (run.input.hasClosingCalls === false) return;
  const condition = writesAnswer(calls);
  if (!condition.applies!()) return;
  run.lastWrites = { startUs: run.control.nowUs, isRead: false };
  await awaitConditions(run, [condition]);
  if (run.shouldContinue) await awaitConditions(run, run.watch.eventually ?? []);
  if (run.shouldContinue) await repeatFinalReads(run);
  run.lastWrites.isRead = run.shouldContinue;
}

/**
 * Returns the liveness condition `writes-answer`: after the final reads, each write function must respond. Polling the
 * condition is what issues the writes.
 */
function writesAnswer(calls: CallLog): Eventually {
  const { run } = calls;
  const writes = new LastWrites(calls);
  // Keep a boot that has ended until the next one replaces it. Otherwise a write that ends its process would pass.
  const latest = new Map<string, Boot>();
  const unfinishedBoots = (): Boot[] => {
    for (const boot of calls.boots) latest.set(boot.host, boot);
    return [...latest.values()].filter((boot) => writes.pendingWritesOf(boot).length > 0);
  };
  return {
    name: WRITES_ANSWER,
    withinUs: run.limits.livenessUsMax,
    applies: () => unfinishedBoots().length > 0,
    pending: () => {
      if (!writes.hasBegun && !run.workload.isIdle) return "the operations of the workload have not ended.";
      const unfinished = unfinishedBoots();
      for (const each of run.options.isSerial ? unfinished.slice(0, 1) : unfinished) writes.advance(each);
      const [boot] = unfinished;
      if (boot === undefined) return null;
      const f = writes.pendingWritesOf(boot)[0]!;
      if (writes.keepsThrowing(boot, f))
        return `after the final reads, ${f}() of ${boot.host} keeps throwing ${boot.lastErrors.get(f)}`;
      const past = calls.succeeded.has(f) ? "succeeded earlier, but" : "has never succeeded, and";
      return `${f}() ${past} after the final reads it gives ${boot.host} no response.`;
    },
    mismatch: () => {
      const missing = unfinishedBoots().flatMap((boot) => writes.pendingWritesOf(boot).map((f) => ({ boot, f })));
      if (calls.unanswered.length === 0) calls.unanswered = [...new Set(missing.map(({ f }) => f))];
      const kinds = missing.map(
        ({ boot, f }) => `${f}() ${writes.keepsThrowing(boot, f) ? "keeps throwing" : "no longer responds"}`,
      );
      return { about: missing.slice(0, 1).map(({ boot }) => boot.host), kinds: [...new Set(kinds)] };
    },
  };
}

class LastWrites {
  readonly #calls: CallLog;
  readonly #run: Run;
  readonly #startUs: number;
  readonly #endUs: number;
  readonly #progressByBoot: Map<Boot, WriteProgress> = new Map();
  /**
   * The calls that threw before their function had ever worked in their boot, although all participants were serving.
   * Empty in a run with faults.
   */
  readonly #early: readonly LoggedCall[];
  /** The hosts on which each function has succeeded. Two parts of a composition may have functions of the same name. */
  readonly #usedOn: Map<string, Set<string>> = new Map();
  #count = 0;

  constructor(calls: CallLog) {
    const { control, limits } = calls.run;
    this.#calls = calls;
    this.#run = calls.run;
    this.#startUs = control.nowUs;
    this.#endUs = control.nowUs + limits.livenessUsMax;
    for (const { f, boot, end } of calls.all)
      if (end?.how === "succeeded") this.#usedOn.set(f, (this.#usedOn.get(f) ?? new Set<string>()).add(boot.host));
    const errors = calls.isFaultFree ? decideErrors(calls) : [];
    const passing = errors.filter(({ excuse }) => excuse === null || PASSING_EXCUSES.includes(excuse));
    this.#early = passing.flatMap(({ call }) => (call.isEarly && call.isWarm ? call : []));
  }

  get hasBegun(): boolean {
    return this.#progressByBoot.size > 0;
  }

  pendingWritesOf(boot: Boot): string[] {
    return [...boot.writes.keys()].filter((f) => this.#isPending(boot, f));
  }

  keepsThrowing(boot: Boot, f: string): boolean {
    return this.#attemptsOf(boot, f).findLast(({ end }) => end)?.end?.how === "threw";
  }

  #attemptsOf(boot: Boot, f: string): LoggedCall[] {
    return this.#calls.all.filter((call) => call.boot === boot && call.f === f && call.startUs > this.#startUs);
  }

  /**
   * True if one of the last writes with `f` has timed out or is blocking. For a function in `mayWait` that threw
   * earlier, blocking shows that it has recovered.
   */
  #hasWaited(boot: Boot, f: string): boolean {
    const { control, limits } = this.#run;
    const sinceUs = control.nowUs - Math.min(boot.rules.timeoutUs, limits.livenessUsMax / 4);
    return this.#attemptsOf(boot, f).some(
      ({ hasTimedOut, end, startUs }) => hasTimedOut || (!end && startUs <= sinceUs),
    );
  }

  /**
   * Schedules a participant's next write, unless its previous write is not yet overdue. A call may hang on a connection
   * that a fault broke, so writes are retried, with growing waits.
   */
  advance(boot: Boot): void {
    const { control } = this.#run;
    const pendingWrites = this.pendingWritesOf(boot);
    const state = this.#progressByBoot.get(boot) ?? {
      done: new Set(),
      attempts: 0,
      waits: 0,
      skips: 0,
      dueUs: 0,
      awaited: null,
    };
    this.#progressByBoot.set(boot, state);
    if (state.awaited !== null && pendingWrites.includes(state.awaited)) {
      if (control.nowUs < state.dueUs) return;
      state.attempts++;
      state.waits++;
    }
    const f = pendingWrites[state.attempts % pendingWrites.length]!;
    const sinceUs = control.nowUs;
    state.awaited = f;
    state.dueUs = sinceUs + boot.rules.timeoutUs * (1 + state.waits);
    simulatedClients(control).schedule(boot.host, 1, () => this.#attempt(boot, f, state, sinceUs));
  }

  async #attempt(boot: Boot, f: string, state: WriteProgress, sinceUs: number): Promise<void> {
    const calls = this.#calls;
    const { control, context, limits, workload } = this.#run;
    const earlier = calls.all.length;
    const step = boot.writes.get(f)!(++this.#count);
    await workload.invokeNow({ process: context.clients.indexOf(boot.host), afterUs: 0, ...step });
    if (!calls.boots.includes(boot) || [...boot.open].some((call) => call.startUs > sinceUs)) return;
    // The operation may skip the function for lack of an argument. If the function has thrown before, retry a few
    // times.
    const isSkipped = !calls.all.slice(earlier).some((call) => call.boot === boot && call.f === f);
    state.skips = isSkipped ? state.skips + 1 : 0;
    const isInDoubt = isSkipped && boot.lastErrors.has(f) && state.skips <= SKIPS_MAX;
    if (boot.failedUs <= sinceUs && !isInDoubt) state.done.add(f);
    else {
      // Retry soon, because each dead connection of a pool may cause one error.
      const pauseUs = isSkipped
        ? Math.min(SKIP_PAUSE.usMax, SKIP_PAUSE.share * limits.livenessUsMax)
        : retryPauseUs(simulatedClients(control), state.attempts, this.#endUs);
      state.waits = 0;
      state.dueUs = control.nowUs + pauseUs;
    }
  }

  #isPending(boot: Boot, f: string): boolean {
    const { control } = this.#run;
    // A write that has only thrown so far is retried until the deadline. If it never works, it fails `calls-succeed`.
    if (!boot.started.has(f) && this.#early.some((call) => call.boot === boot && call.f === f))
      return control.nowUs < this.#endUs;
    const isUsed = boot.participants.some((host) => this.#usedOn.get(f)?.has(host)) || boot.lastErrors.has(f);
    if (boot.rules.mayWait.includes(f) && (!boot.lastErrors.has(f) || this.#hasWaited(boot, f))) return false;
    if (!isUsed || control.host(boot.host).disk.hasLastingHarm) return false;
    return this.#progressByBoot.get(boot)?.done.has(f) !== true && (boot.answeredUs.get(f) ?? 0) <= this.#startUs;
  }
}
