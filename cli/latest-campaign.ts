/** The default target of `seedbed report`. */
import * as path from "node:path";
import { latestFolder } from "../campaign/store.ts";
import { UsageError } from "../runtime/errors.ts";

/** The directory of the last campaign that was started in the working directory. Throws UsageError if there is none. */
export function latestCampaign(): string {
  const folder = latestFolder(process.cwd());
  if (folder !== null) return path.relative(process.cwd(), folder) || ".";
  throw new UsageError(
    "report: no campaign was found in .seedbed/runs. Give a repro file, a scenario with --seed, or a campaign's directory.",
  );
}
