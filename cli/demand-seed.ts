/**
 * Rejects a `--seed` that names a run whose faults came from its campaign, such as an aimed run. Used as a seed, that
 * name would produce other faults.
 */
import * as path from "node:path";
import { baseOf, isSeed, originByName, runLabel } from "../campaign/runs/run-name.ts";
import { latestFolder, type RunLine, readLines } from "../campaign/store/store.ts";
import { StoredCampaign } from "../campaign/store/stored-campaign.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import { toolCommand } from "./tool-command.ts";

/**
 * The seeds for which a warning was printed. It prevents repeated warnings, since a command may parse its flags several
 * times.
 */
const warned = new Set<string>();

/**
 * Throws UsageError if the last campaign's results show that `seed` names a run whose faults came from the campaign and
 * not from a seed. Only warns if the name merely looks like that of such a run.
 */
export function demandSeed(seed: string): void {
  const presumed = { seed, origin: originByName({ seed }) };
  if (isSeed(presumed) || warned.has(seed)) return;
  const lines = lastResultsOf(seed);
  if (lines.some(isSeed)) return;
  const [line] = lines;
  const repeat = `Repeat that campaign with ${shellFlag("--base", baseOf(presumed)!)}`;
  if (line === undefined) {
    warned.add(seed);
    process.stderr.write(
      `--seed: if you mean the ${runLabel(presumed, quoted)} of a campaign, this run has other faults. ${repeat}, or replay its repro.\n`,
    );
    return;
  }
  const replays = lines.flatMap(({ repro }) =>
    repro === null ? [] : `\n  ${toolCommand()} replay ${shellPath(path.relative(process.cwd(), repro))}`,
  );
  throw new UsageError(
    `--seed: the ${runLabel(line, quoted)} got its faults from its campaign, so its name is not a seed.\n` +
      (replays.length === 0 ? `${repeat}.` : `${repeat}, or replay the repro:${replays.join("")}`),
  );
}

function lastResultsOf(seed: string): RunLine[] {
  const latest = latestFolder(process.cwd());
  const stored = latest === null ? null : new StoredCampaign(latest);
  if (stored?.has("results") !== true) return [];
  const isWanted = (line: RunLine): boolean => line.seed === seed && !line.isCorpus && line.origin !== "baseline";
  return readLines(stored.path("results"), () => {}, isWanted).lines;
}
