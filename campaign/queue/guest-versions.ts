/**
 * The versions of guests that the coordinator has executed itself. A scenario names a guest by a path and does not import
 * it, so the announced hashes do not cover it: a worker could report "held" for another version of the program.
 */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { RunSummary } from "../workers/protocol.ts";

export class GuestVersions {
  readonly #confirmed: Set<string> = new Set();

  /** Whether every guest of a worker's run is known to be the same here. */
  areConfirmed(remote: RunSummary): boolean {
    return keysOf(remote).every((key) => this.#confirmed.has(key));
  }

  /** Takes a run that was executed here. Throws UsageError where a worker ran it with other files. */
  confirm(local: RunSummary, remote: RunSummary | undefined): void {
    for (const [name, hash] of Object.entries(local.programs ?? {})) {
      if ((remote?.programs?.[name] ?? hash) === hash) continue;
      throw new UsageError(
        `--queue: a worker has another version of the guest ${quoted(name)}, or of a package that it imports. Give all machines the same files, then continue with --resume.`,
      );
    }
    for (const key of keysOf(local)) this.#confirmed.add(key);
  }
}

function keysOf({ scenario, programs = {} }: RunSummary): string[] {
  return Object.entries(programs).map((program) => JSON.stringify([scenario, ...program]));
}
