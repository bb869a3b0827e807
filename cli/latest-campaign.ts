/** Resolves a command's target from the last campaign: the campaign's folder, or one of its failures by number. */
import * as fs from "node:fs";
import * as path from "node:path";
import { numberedRepros, reportSoFar } from "../campaign/failures/numbered-failures.ts";
import { latestFolder } from "../campaign/store/store.ts";
import { StoredCampaign } from "../campaign/store/stored-campaign.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { counted } from "../runtime/text/numbers.ts";
import { shellPath } from "../runtime/text/shell.ts";
import { makeTerminal } from "./terminal.ts";

/**
 * The repro or scenario that a command works on. `name` refers to it in suggested commands, and is quoted for the
 * shell. `isNumbered` is true for a numbered failure of the last campaign.
 */
export type Target = { readonly target: string; readonly name: string; readonly isNumbered: boolean };

/** The directory of the last campaign that was started in the working directory. Throws UsageError if there is none. */
export function latestCampaign(command: string): string {
  const folder = latestFolder(process.cwd());
  if (folder !== null) return path.relative(process.cwd(), folder) || ".";
  throw new UsageError(
    `${command}: no campaign was found in .seedbed/runs. Run one first, or give a path: a campaign with --out prints those of its failures.`,
  );
}

/**
 * Resolves a command's argument. A number selects that failure of the last campaign, and no argument selects failure 1;
 * its shrunk repro is preferred unless `isOriginal`. With a seed, the argument is a scenario. Throws UsageError.
 */
export function targetOf(command: string, given: string | undefined, seed?: string, isOriginal = false): Target {
  if (given === undefined && seed !== undefined)
    throw new UsageError(`${command}: --seed needs a scenario, as in: ${command} kv --seed 7`);
  if (given !== undefined && (seed !== undefined || !/^\d+$/.test(given) || fs.existsSync(given)))
    return { target: given, name: shellPath(given), isNumbered: false };
  const stored = new StoredCampaign(latestCampaign(command));
  const repros = numberedRepros(reportSoFar(stored));
  const number = Number(given ?? 1);
  const repro = repros[number - 1];
  if (repro === undefined)
    throw new UsageError(
      repros.length === 0
        ? `${command}: the last campaign in .seedbed/runs has no new failure. For another campaign, give the path of a repro.`
        : `${command}: there is no failure ${given}. The last campaign has ${counted(repros.length, "failure")}, numbered from 1.`,
    );
  if (given === undefined)
    makeTerminal({}).err(`failure 1 of ${repros.length} in the last campaign that had no --out\n`);
  const failure = stored.failureOf(repro);
  if (isOriginal && failure.has("shrunk")) return targetOf(command, failure.path("repro"));
  return { target: failure.path(failure.has("shrunk") ? "shrunk" : "repro"), name: String(number), isNumbered: true };
}
