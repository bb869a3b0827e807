/** The options of a test as flags of a campaign. */
import { UsageError } from "../../runtime/command/errors.ts";
import { gitCommit } from "../../runtime/sources/sources.ts";
import type { SimulateOptions } from "./simulate.ts";
import { workerState } from "../../runtime/user-code/vitest-worker.ts";
import { defaultWorkers } from "../../runtime/processes/capacity.ts";

const SEEDS_DEFAULT = 50;

/** Which runs, for the command line. Throws UsageError for a list without seeds: it would mean new ones. */
export function flagsOf(
  { seeds = SEEDS_DEFAULT, settings = {}, workers, runTimeoutMs }: SimulateOptions,
  timeLimitMs: number,
): string[] {
  const held = Object.entries(settings).flatMap(([setting, value]) => ["--set", `${setting}=${value}`]);
  const timeout = runTimeoutMs === undefined ? [] : ["--run-timeout", `${runTimeoutMs}ms`];
  const processes = workers ?? shareOf({ cores: defaultWorkers(), ...workerState().config });
  return [...seedFlags(seeds), ...held, ...timeout, "--time-limit", `${timeLimitMs}ms`, "--workers", String(processes)];
}

/** The cores for one of vitest's workers, and never more processes than vitest itself may have. */
export function shareOf({ cores, maxWorkers }: { readonly cores: number; readonly maxWorkers?: number }): number {
  // The default of vitest.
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
