/**
 * Verifies a round of `--watch` by repeating it in new processes. Reused processes may have kept state in a package, in
 * `process.env` or on `globalThis`. That may affect only one seed, so all runs are repeated.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { EXIT } from "../../runtime/command/errors.ts";
import { counted } from "../../runtime/text/numbers.ts";
import type { Round, RoundEnd } from "./rounds.ts";
import { RoundsProcess } from "./rounds-process.ts";

export type Finding = { readonly isStale: boolean; readonly text: string };

/**
 * Repeats a round in new processes and compares the results with `warm`. `list` is the log file of `WatchedFiles`.
 * Resolves to null if the check was interrupted.
 */
export async function checkInNewProcesses(
  round: Round,
  warm: RoundEnd,
  list: string,
  signal: AbortSignal,
): Promise<Finding | null> {
  const checkFolder = fs.mkdtempSync(path.join(path.dirname(list), "check-"));
  const fresh = new RoundsProcess(list, "ignore");
  signal.addEventListener("abort", () => fresh.terminate());
  const end = await fresh.run({ ...round, checkFolder });
  await fresh.close();
  fs.rmSync(checkFolder, { recursive: true, force: true });
  return signal.aborted || end.exitCode === EXIT.interrupted ? null : compareRounds(warm, end);
}

/**
 * Compares a round's results in reused and in new processes. Only runs that both executed count, because a time limit
 * or `--bail` may stop them at different runs.
 */
function compareRounds(warm: RoundEnd, fresh: RoundEnd): Finding {
  const stale = (what: string): Finding => ({ isStale: true, text: `new processes give ${what}` });
  const results = new Map(fresh.results.map(({ id, result }) => [id, result]));
  const common = warm.results.filter(({ id }) => results.has(id));
  const different = common.find(({ id, result }) => results.get(id) !== result);
  if (different !== undefined) return stale(`another result for ${different.label}`);
  if (warm.exitCode !== fresh.exitCode) return stale(`the exit code ${fresh.exitCode} instead of ${warm.exitCode}`);
  if (warm.scenarios.join() !== fresh.scenarios.join()) return stale("other scenarios");
  const isSome = common.length > 0;
  return {
    isStale: false,
    text: `${isSome ? counted(common.length, "run") : "The round"} gave the same result in new processes.`,
  };
}
