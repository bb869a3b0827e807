/** Converts the options of `simulate` to the flags of `seedbed campaign`. */
import { UsageError } from "../../runtime/command/errors.ts";
import { gitCommit } from "../../runtime/sources/sources.ts";
import type { SimulateOptions } from "./simulate.ts";
import { workerState } from "../../runtime/user-code/vitest-worker.ts";
import { defaultWorkers } from "../../runtime/processes/capacity.ts";

const SEEDS_DEFAULT = 50;

/**
 * Returns the campaign flags for a test's options. Throws UsageError for an empty list of seeds, which the command
 * would treat as a request for new seeds.
 */
export function flagsOf(
  { seeds = SEEDS_DEFAULT, settings = {}, workers, runTimeoutMs }: SimulateOptions,
  timeLimitMs: number,
): string[] {
  const held = Object.entries(settings).flatMap(([setting, value]) => ["--set", `${setting}=${value}`]);
  const timeout = runTimeoutMs === undefined ? [] : ["--run-timeout", `${runTimeoutMs}ms`];
  const processes = workers ?? shareOf({ cores: defaultWorkers(), ...workerState().config });
  return [...seedFlags(seeds), ...held, ...timeout, "--time-limit", `${timeLimitMs}ms`, "--workers", String(processes)];
}

/**
 * Returns the number of processes for one vitest worker: its share of the cores, but at most vitest's own number of
 * workers.
 */
export function shareOf({ cores, maxWorkers }: { readonly cores: number; readonly maxWorkers?: number }): number {
  // Without `maxWorkers`, vitest runs one worker fewer than there are cores.
  const files = maxWorkers || Math.max(1, cores - 1);
  return Math.min(files, Math.ceil(cores / files));
}

function seedFlags(seeds: NonNullable<SimulateOptions["seeds"]>): string[] {
  if (typeof seeds === "string") return ["--seeds", seeds];
  if (typeof seeds !== "number") {
    if (seeds.length === 0) throw new UsageError("simulate: the list of seeds is empty. Omit it to run new seeds.");
    return seeds.map((seed) => `--seed=${seed}`);
  }
  const commit = process.env["CI"] === undefined ? null : gitCommit();
  return ["--seeds", String(seeds), ...(commit === null ? [] : ["--base", commit.id.slice(0, 12)])];
}
