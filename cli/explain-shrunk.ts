/** The first step of `seedbed explain`: shrinks an unshrunk failure, so that its explanation has fewer steps. */
import { ignoreInGit } from "../runtime/files/git-ignore.ts";
import * as fs from "node:fs";
import * as path from "node:path";
import { failureRepro, hashJson, Provenance, readRepro, type ShrinkRecord } from "../campaign/failures/repro.ts";
import { type ExplainableRun, failingIn } from "../explain/explain-run.ts";
import { runsEpisodes } from "../run/episodes/episodes.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { shellPath } from "../runtime/text/shell.ts";
import { isReproFile } from "./input.ts";
import { type Notice, openReproFile } from "./library/options.ts";
import { type CommandOptions, draftExplanation, explainAs, type ExplainResult } from "./library/explain.ts";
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
  if ((repro.shrunk !== undefined && !repro.shrunk.isInterrupted) || isScripted) return null;
  if (isFile ? await isReproOfEpisodes(given, options.scenarioFile) : runsEpisodes(given.scenario, seed)) return null;
  const out = number
    ? undefined
    : path.join(FOLDER, `${hashJson([repro.scenario, repro.input, repro.digest]).slice(0, 8)}.json`);
  const stored = out === undefined ? undefined : await storedAt(out, options);
  if (stored !== undefined && !stored.isInterrupted) return explained(shellPath(out!), out!, stored, options);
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
    if (!isFile && stored === undefined) fs.writeFileSync(out!, JSON.stringify(repro));
  } catch (error) {
    return giveUp((error as Error).message);
  }
  const target = isFile && stored === undefined ? given : out!;
  await draftExplanation(stored === undefined ? given : target, options);
  options.onResumable?.();
  // Hold back the notices until shrinking succeeds. Otherwise the original run is explained, which would print them
  // again.
  const notices: Notice[] = [];
  const common = { ...options, out, onNotice: (each: Notice) => void notices.push(each) };
  const shrunk = await shrinkOpened(target, await openReproFile(target, common), { ...common, hasDefaultBudget: true });
  if (shrunk.kind !== "shrunk") return shrunk.kind === "held" ? null : giveUp(shrunk.reason);
  if (options.signal?.aborted) {
    const message = `The smallest run so far is in ${shellPath(shrunk.file)}. The same command continues from there.`;
    options.onNotice?.({ kind: "info", message });
    if (shrunk.repro.digest !== repro.digest) await draftExplanation(shrunk.file, { ...options, signal: undefined });
  }
  for (const notice of notices) options.onNotice?.(notice);
  return explained(number || shellPath(shrunk.file), shrunk.file, shrunk.repro.shrunk, options);
}

/** Returns the progress of an earlier shrink that is stored in `file`, unless the sources have changed since. */
async function storedAt(file: string, { scenarioFile }: CommandOptions): Promise<ShrinkRecord | undefined> {
  if (!fs.existsSync(file)) return undefined;
  const opened = await openReproFile(file, { scenarioFile }).catch((error) => {
    if (error instanceof UsageError) return null; // The file is only a cache, so a damaged one is replaced.
    throw error;
  });
  return opened?.differences.length === 0 ? opened.repro.shrunk : undefined;
}

async function explained(
  name: string,
  file: string,
  record: ShrinkRecord,
  options: CommandOptions,
): Promise<ExplainResult | null> {
  const result = await explainAs(name, file, options);
  return result.kind === "explained" ? { ...result, lines: [...shrunkLines(record), ...result.lines] } : null;
}
