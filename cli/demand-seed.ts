/** Refuses the name of a run that is no seed, because `--seed` would give it other faults. */
import * as fs from "node:fs";
import * as path from "node:path";
import { derivedRun, runLabel } from "../campaign/runs/run-name.ts";
import { latestFolder } from "../campaign/store/store.ts";
import { FAILURE_FILES, FAILURES_FOLDER, seedName } from "../campaign/store/store-files.ts";
import { quoted, UsageError } from "../runtime/errors.ts";
import { shellFlag, shellPath } from "../runtime/shell.ts";
import { toolCommand } from "./tool-command.ts";

export function demandSeed(seed: string): void {
  const derived = derivedRun(seed);
  if (derived === null) return;
  const ending = `-${seedName(seed)}`;
  const folder = latestFailure(ending) ?? `RESULTS/${FAILURES_FOLDER}/SCENARIO${ending}`;
  throw new UsageError(
    `--seed: the ${runLabel({ seed }, quoted)} got its faults from its campaign, so its name is not a seed.\n` +
      `Repeat that campaign with ${shellFlag("--base", derived.base)}, or replay the repro if the run failed:\n` +
      `  ${toolCommand()} replay ${shellPath(path.join(folder, FAILURE_FILES.repro))}`,
  );
}

/** Null unless the last campaign has exactly one folder with this ending. */
function latestFailure(ending: string): string | null {
  const latest = latestFolder(process.cwd());
  if (latest === null) return null;
  const failures = path.relative(process.cwd(), path.join(latest, FAILURES_FOLDER));
  const names = fs.existsSync(failures) ? fs.readdirSync(failures).filter((name) => name.endsWith(ending)) : [];
  return names.length === 1 ? path.join(failures, names[0]!) : null;
}
