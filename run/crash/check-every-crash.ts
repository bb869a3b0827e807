/** Exhaustive crash checking of a program that is written against `Host`. See docs/services/crash-check.md. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Host, PlainData } from "../../sim/host.ts";
import { TaskFailure } from "./boot.ts";
import { type CrashCheckOptions, checkTasks } from "./check-tasks.ts";
import type { CrashReport } from "./report.ts";

export type { CrashCheckOptions };

/**
 * The program, workload and check that `checkEveryCrash` tests. Each function runs in a fresh simulation, and must not
 * keep state between calls.
 */
export type CrashCheck<System, Note extends PlainData = PlainData> = {
  /** Opens the system: on an empty disk for the workload, and again after each crash. */
  readonly program: (host: Host) => System | Promise<System>;
  /** Uses the system, and calls `note` to record its progress, such as an acknowledged write. */
  readonly workload: (system: System, note: (note: Note) => void, host: Host) => void | Promise<void>;
  /**
   * Throws if the recovered system contradicts the notes that preceded the crash. It may write and add notes of its own,
   * which the next call receives after a crash during recovery.
   */
  readonly verify: (
    system: System,
    notes: readonly Note[],
    note: (note: Note) => void,
    host: Host,
  ) => void | Promise<void>;
};

/**
 * Runs the workload once. Then runs recovery and `verify` in each disk state that a kill or a power loss can leave at
 * any point of the workload, or of such a recovery. Stops at the first failure, and shrinks it.
 *
 * @throws {UsageError} If one of the three functions is missing, or the check fails without a crash, or it would check
 * nothing.
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { checkEveryCrash } from "seedbed";
 *
 * const report = await checkEveryCrash({
 *   program: async (host) => {
 *     const file = await host.disk.open("/log", { create: true });
 *     await host.disk.syncDir("/");
 *     return file;
 *   },
 *   workload: async (file, note) => {
 *     await file.append(Uint8Array.of(42));
 *     await file.sync();
 *     note("saved");
 *   },
 *   verify: async (file, notes) => {
 *     if (notes.includes("saved")) assert.equal((await file.read({ offset: 0, length: 1 }))[0], 42);
 *   },
 * });
 * console.log(report.verdict); // held
 * ```
 */
export async function checkEveryCrash<System, Note extends PlainData = PlainData>(
  check: CrashCheck<System, Note>,
  options: CrashCheckOptions = {},
): Promise<CrashReport> {
  refuseUnknown(
    "checkEveryCrash",
    options,
    { names: "seed sectorBytes hasPowerLoss checksMax recoveryChecksMax" },
    (text) => new UsageError(text),
  );
  for (const name of ["program", "workload", "verify"] as const)
    if (typeof check?.[name] !== "function") throw new UsageError(`checkEveryCrash needs the function "${name}".`);
  const { program, workload, verify } = check;
  const names = { workload: "the workload", recovery: "recovery" };
  return checkTasks(
    {
      names,
      workload: async (host, { note }) => workload(await program(host), note, host),
      recovery: async (host, { notes, note }) => {
        const outcome: unknown = await verify(await program(host), notes as Note[], note, host);
        if (outcome === false) throw new TaskFailure("verify returned false");
      },
    },
    options,
  );
}
