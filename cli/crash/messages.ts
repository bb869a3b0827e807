/** The messages between `seedbed crash-check` and the process that runs the check. */
import type { CrashCheckOptions } from "../../run/crash/check-tasks.ts";
import type { CrashReport } from "../../run/crash/report.ts";

/** A boot that never returned control, by its number among all boots of the check. */
export type StuckBoot = { readonly boot: number; readonly reason: string };

/** Paths are absolute. */
export type CrashJob = {
  readonly script: string;
  readonly verifier: string;
  readonly env: { readonly [name: string]: string };
  readonly files: readonly string[];
  readonly options: CrashCheckOptions;
  /** Found by an earlier attempt. This attempt does not run that boot, but reports it as the failure. */
  readonly stuck?: StuckBoot;
};

export type CrashMessage =
  | { readonly type: "boot"; readonly boot: number }
  | { readonly type: "report"; readonly report: CrashReport }
  | { readonly type: "error"; readonly isUsage: boolean; readonly message: string };
