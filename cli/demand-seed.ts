/** Refuses the name of a run that is no seed, because `--seed` would give it other faults. */
import * as path from "node:path";
import { baseOf, isSeed, originByName, runLabel } from "../campaign/runs/run-name.ts";
import { latestFolder, type RunLine, readLines } from "../campaign/store/store.ts";
import { StoredCampaign } from "../campaign/store/stored-campaign.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import { toolCommand } from "./tool-command.ts";

/** A command may read its flags several times. */
const warned = new Set<string>();

/** Only the results of the last campaign are evidence. A name that merely looks like such a run's gets a warning. */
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
