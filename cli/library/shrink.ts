/** Shrinks a recorded failure. Implements the public function `shrinkRepro` and the command `seedbed shrink`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { z } from "zod";
import type { FailureDetails } from "../../campaign/workers/protocol.ts";
import { failureRepro, Provenance, type Repro, type ShrinkRecord, soleOf } from "../../campaign/failures/repro.ts";
import type { BatchRunner, RunsAs } from "../../campaign/shrink/batch-runner.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { keptFirst, reproduce, type Reproduced, unshrunkText } from "../../campaign/shrink/recorded.ts";
import { type ShrinkProgress, type Shrunk, shrink } from "../../campaign/shrink/shrink.ts";
import { writeWhole } from "../../campaign/store/store.ts";
import { storyFileOf } from "../../campaign/store/store-files.ts";
import { StoredFailure } from "../../campaign/store/stored-failure.ts";
import { demandInput, reproPlaces } from "../../run/definition/demand-input.ts";
import { demandSimulated } from "../../run/real-time.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { unhashed } from "../../runtime/sources/sources.ts";
import { setVariables } from "../environment-reads.ts";
import { differencesOfNode, type OpenedRepro } from "../open-repro.ts";
import { shrinkingText } from "../report/shrunk.ts";
import { BUDGET_MS, FIRST_STEPS_MS, TIMER_MS_MAX } from "../shrink-flags.ts";
import {
  demandOptions,
  demandPath,
  openReproFile,
  PATH_OPTION,
  REPRO_OPTIONS,
  type ReproOptions,
  workersOf,
} from "./options.ts";
import { ENDLESS_LOOP_PROPERTY } from "../../run/stuck/endless-loops.ts";
import { Executor } from "../../campaign/workers/executor.ts";
import { recordedAs } from "../../campaign/workers/job.ts";

export type ShrinkOptions = ReproOptions & {
  /** The file to write. Default: shrunk.json next to the repro. */
  readonly out?: string | undefined;
  /**
   * Stop shrinking after this many attempts. Unlike a time limit, this gives the same result on every machine. Default:
   * none.
   */
  readonly attemptsMax?: number | undefined;
  /** Stop shrinking after this many milliseconds. Default: none. */
  readonly timeLimitMs?: number | undefined;
};

export type ShrinkResult =
  | {
      readonly kind: "shrunk";
      /** The path of the shrunk repro file that was written. */
      readonly file: string;
      /**
       * The content of the written file. `repro.shrunk` has the size before and after shrinking, and whether a limit
       * ended the search.
       */
      readonly repro: Repro & { readonly shrunk: ShrinkRecord };
      /** The smallest failing run that shrinking found, with its history and evidence. */
      readonly details: FailureDetails;
    }
  | {
      /**
       * Why the failure was not shrunk; no file was written. "held": the run passes now. "unknown": it gave no verdict,
       * or has nothing to remove. "another": a different property fails. "diverged": the run is not deterministic.
       */
      readonly kind: "held" | "unknown" | "another" | "diverged";
      /** A sentence that says why the failure was not shrunk. */
      readonly reason: string;
    };

const OPTIONS = {
  ...REPRO_OPTIONS,
  out: PATH_OPTION,
  attemptsMax: z.int().min(1).optional(),
  timeLimitMs: z.int().min(1).max(TIMER_MS_MAX).optional(),
};

export async function shrinkRepro(target: string, options: ShrinkOptions = {}): Promise<ShrinkResult> {
  demandPath("shrinkRepro", target);
  demandOptions("shrinkRepro", options, OPTIONS);
  return shrinkOpened(target, await openReproFile(target, options), options);
}

/**
 * Shrinks an opened repro. With `hasDefaultBudget`, it ignores `timeLimitMs`, and may use as much processor time as a
 * campaign gives to shrinking a failure. It then also stores each smaller run at once, marked as interrupted.
 */
export async function shrinkOpened(
  target: string,
  opened: OpenedRepro,
  options: ShrinkOptions & { readonly hasDefaultBudget?: true },
): Promise<ShrinkResult> {
  const { attemptsMax = Number.POSITIVE_INFINITY, hasDefaultBudget } = options;
  const timeLimitMs = hasDefaultBudget ? FIRST_STEPS_MS : options.timeLimitMs;
  options.onProgress?.("shrinking: running the failure");
  const { entry, repro: recorded } = opened;
  demandSimulated(entry.scenario, { Shrinking: true });
  demandInput(entry.scenario, recorded.input, reproPlaces(target));
  const file = options.out ?? new StoredFailure(path.dirname(target)).path("shrunk");
  // Check now that the output file is writable, because shrinking may take minutes.
  writing(file, () => demandWritable(file));
  // Hash the source files now, because the user may edit them while shrinking runs.
  const provenance = new Provenance();
  provenance.sources(entry.ref.file);
  const untilMs = performance.now() + (timeLimitMs ?? Infinity);
  const signals = [options.signal, timeLimitMs === undefined ? undefined : AbortSignal.timeout(timeLimitMs)];
  const signal = AbortSignal.any(signals.filter((each) => each !== undefined));
  const loop = recorded.property === ENDLESS_LOOP_PROPERTY ? "possible" : undefined;
  const batchRunner = new Executor({ entry: opened.runnerEntry, signal }).batchRunner({
    workers: workersOf(options),
    loop,
  });
  const nowMs = batchRunner.processorMs;
  const budget = hasDefaultBudget && { nowMs, untilMs: nowMs() + BUDGET_MS, firstUntilMs: nowMs() + FIRST_STEPS_MS };
  try {
    const { found, as } = await reproduced(batchRunner, opened);
    if (found.kind !== "failing") {
      for (const message of differencesOfNode(recorded)) options.onNotice?.({ kind: "differs", message });
      return { kind: found.kind, reason: `${recorded.scenario}: ${unshrunkText(found, recorded.property)}` };
    }
    const onProgress = (progress: ShrinkProgress): void => options.onProgress?.(shrinkingText(progress));
    const earlier = recorded.shrunk?.isInterrupted ? recorded.shrunk : undefined;
    const store = ({ smallest, record }: Shrunk, isInterrupted: boolean): ShrinkResult => {
      const shrunk = {
        ...record,
        ...(earlier && { before: earlier.before, attempts: earlier.attempts + record.attempts }),
        ...(isInterrupted && { isInterrupted }),
      };
      const repro = { ...failureRepro(as, smallest.details, provenance, recorded.bug), shrunk };
      writing(file, () => writeWhole(file, `${JSON.stringify(repro, null, 1)}\n`));
      fs.rmSync(storyFileOf(file), { force: true });
      return { kind: "shrunk", file, repro, details: smallest.details };
    };
    // Store each smaller run at once, because the process may be killed before it finishes.
    const onSmaller = hasDefaultBudget && ((shrunk: Shrunk): void => void store(shrunk, true));
    const limits = { attemptsMax, untilMs, ...budget, pass: everyPass(entry.scenario), onProgress, onSmaller };
    const shrunk = await shrink(batchRunner, as, found.failing, keptFirst(found.signatures, opened.kind), limits);
    return store(shrunk, hasDefaultBudget === true && options.signal?.aborted === true);
  } finally {
    batchRunner.close();
  }
}

/** Runs the repro as it was recorded. Returns the result, and the options with which to run smaller candidates. */
async function reproduced(
  batchRunner: BatchRunner,
  { repro, entry, differences }: OpenedRepro,
): Promise<{ readonly found: Reproduced; readonly as: RunsAs }> {
  const as = { ...recordedAs(repro, entry), ...soleOf(repro) };
  const isAsRecorded =
    [...differences, ...differencesOfNode(repro)].length === 0 &&
    repro.recorded !== undefined &&
    setVariables(repro).length === 0 &&
    unhashed(repro.sources).length === 0;
  if (repro.bug === undefined || repro.shrunk !== undefined)
    return { found: await reproduce(batchRunner, as, repro, isAsRecorded), as };
  // The run of a catalogued bug was recorded past its first monitor violation, so reproduce that first. Shrinking then
  // uses runs that end at the violation.
  const whole = await reproduce(batchRunner, { ...as, goesOnAfterMonitors: true }, repro, isAsRecorded);
  return { found: whole.kind === "failing" ? await reproduce(batchRunner, as, repro, false, false) : whole, as };
}

function demandWritable(file: string): void {
  fs.accessSync(path.dirname(file), fs.constants.W_OK);
  if (fs.statSync(file, { throwIfNoEntry: false })?.isDirectory() === true)
    throw new UsageError(`${file} cannot be written: it is a folder. Choose another file with --out.`);
}

/** Runs `action`, which writes `file`, and turns a file system error into a UsageError. */
function writing(file: string, action: () => void): void {
  try {
    action();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new UsageError(`${file} cannot be written: ${code}. Choose another file with --out.`);
  }
}
