/** The messages between `seedbed crash-check` and the process that runs the check. */
import type { CrashCheckOptions } from "../../run/crash/check-tasks.ts";
import type { CrashReport } from "../../run/crash/report.ts";

/**
 * A boot (one execution of a script) that hung or ran out of memory. `boot` is its number among all boots of the check,
 * from 1.
 */
export type StuckBoot = { readonly boot: number; readonly reason: string };

/** The crash check that the child process is to run. All paths are absolute. */
export type CrashJob = {
  readonly script: string;
  readonly verifier: string;
  readonly env: { readonly [name: string]: string };
  readonly files: readonly string[];
  readonly options: CrashCheckOptions;
  /**
   * The boot that got stuck in an earlier attempt. This attempt does not run that boot, but reports it as the failure.
   */
  readonly stuck?: StuckBoot;
};

export type CrashMessage =
  | { readonly type: "boot"; readonly boot: number }
  | { readonly type: "report"; readonly report: CrashReport }
  | { readonly type: "error"; readonly isUsage: boolean; readonly message: string };
