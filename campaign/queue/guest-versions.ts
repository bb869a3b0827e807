/**
 * Tracks the versions of guest programs that the coordinator has executed itself. A scenario names a guest by path and
 * does not import it, so the announced hashes do not cover it. Without this check, a worker could report a pass for
 * another version of the program.
 */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { RunSummary } from "../workers/protocol.ts";

export class GuestVersions {
  readonly #confirmed: Set<string> = new Set();

  /** Returns true if every guest in a remote worker's run has a hash that the coordinator has also seen locally. */
  areConfirmed(remote: RunSummary): boolean {
    return keysOf(remote).every((key) => this.#confirmed.has(key));
  }

  /**
   * Records the guest hashes of a local run. Throws UsageError if a remote worker executed the same run with other
   * files.
   */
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
