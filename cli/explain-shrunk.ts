/** The first step of `seedbed explain`: shrinks an unshrunk failure, so that its explanation has fewer steps. */
import { ignoreInGit } from "../runtime/files/git-ignore.ts";
import * as fs from "node:fs";
import * as path from "node:path";
import { failureRepro, hashJson, Provenance, readRepro } from "../campaign/failures/repro.ts";
import { type ExplainableRun, failingIn } from "../explain/explain-run.ts";
import { runsEpisodes } from "../run/episodes/episodes.ts";
import { shellPath } from "../runtime/text/shell.ts";
import { isReproFile } from "./input.ts";
import { type Notice, openReproFile } from "./library/options.ts";
import { type CommandOptions, explainAs, type ExplainResult } from "./library/explain.ts";
import { shrinkOpened } from "./library/shrink.ts";
import { shrunkLines } from "./report/shrunk.ts";
import { isReproOfEpisodes } from "./open-repro.ts";

const FOLDER = path.join(".seedbed", "shrunk");

/**
 * Shrinks a failure and explains the result. Returns null if the caller should explain the original run instead. If
 * `number` identifies a failure of the last campaign, the shrunk repro is stored next to the original.
 */
export async function explainShrunk(
  given: string | ExplainableRun,
  options: CommandOptions,
  number: string | false = false,
): Promise<ExplainResult | null> {
  const isFile = typeof given === "string";
  if (isFile ? !isReproFile(given) : failingIn(given.outcome) === null) return null;
  const repro = isFile ? readRepro(given) : failureRepro(given.as, given.outcome, new Provenance());
  const { seed, plan, workload = [] } = repro.input;
  const isScripted = workload.length === 0 && plan?.faults.every(({ step }) => step !== undefined);
  if (repro.shrunk !== undefined || isScripted) return null;
  if (isFile ? await isReproOfEpisodes(given, options.scenarioFile) : runsEpisodes(given.scenario, seed)) return null;
  const out = number ? undefined : path.join(FOLDER, `${hashJson([repro.scenario, repro.input]).slice(0, 8)}.json`);
  const giveUp = (reason: string): null => {
    options.onNotice?.({ kind: "info", message: `The failure was not shrunk: ${reason}` });
    return null;
  };
  try {
    if (!number) {
      fs.mkdirSync(FOLDER, { recursive: true });
      ignoreInGit(FOLDER);
    }
    fs.accessSync(path.dirname(out ?? String(given)), fs.constants.W_OK);
    if (!isFile) fs.writeFileSync(out!, JSON.stringify(repro));
  } catch (error) {
    return giveUp((error as Error).message);
  }
  // Hold back the notices until shrinking succeeds. Otherwise the original run is explained, which would print them
  // again.
  const notices: Notice[] = [];
  const {
    hasAllSteps: _,
    writesStory: __,
    ...common
  } = { ...options, out, onNotice: (each: Notice) => void notices.push(each) };
  const target = isFile ? given : out!;
  const shrunk = await shrinkOpened(target, await openReproFile(target, common), { ...common, hasDefaultBudget: true });
  if (shrunk.kind !== "shrunk") return shrunk.kind === "held" ? null : giveUp(shrunk.reason);
  for (const notice of notices) options.onNotice?.(notice);
  const result = await explainAs(number || shellPath(shrunk.file), shrunk.file, options);
  const lines = [...shrunkLines(shrunk.repro.shrunk), "With --no-shrink, the original run is explained."];
  return result.kind === "explained" ? { ...result, lines: [...lines, ...result.lines] } : null;
}
