/** Writes the story file of `seedbed explain`, which lists every step of a run. */
import { ignoreInGit } from "../runtime/files/git-ignore.ts";
import * as fs from "node:fs";
import * as path from "node:path";
import { hashJson } from "../campaign/failures/repro.ts";
import { writeWhole } from "../campaign/store/store.ts";
import { FAILURE_FILES, storyFileOf } from "../campaign/store/store-files.ts";
import type { Recording } from "../explain/reruns/recording.ts";
import { followWord } from "../explain/story/focus/follow-word.ts";
import { errorSentences, failedIn } from "../explain/story/focus/violation.ts";
import { COLUMNS, wholeStory } from "../explain/story/whole.ts";
import { escapeControls } from "../runtime/text/printable.ts";
import { shellPath, shellWord } from "../runtime/text/shell.ts";
import { clientsOf, withClientNames } from "../run/clients/client-names.ts";
import { shortPath } from "./terminal.ts";

const FOLDER = path.join(".seedbed", "stories");

/**
 * Writes every step of a run to a file, and returns the output lines that point to it. `repro` is undefined if the run
 * was given as a seed. `show` is the `seedbed show` command for the run.
 */
export function writeStory(recording: Recording, repro: string | undefined, show: string): string[] {
  const { result, trace } = recording.outcome;
  const { name, evidence } = failedIn(recording.outcome);
  // Write next to the repro only in a folder that Seedbed created. Any other folder, such as the corpus, belongs to the
  // user.
  const isOwn = (file: string): boolean =>
    [FAILURE_FILES.repro, FAILURE_FILES.shrunk].some((each) => each === path.basename(file)) ||
    path.resolve(file).split(path.sep).includes(".seedbed");
  const file = storyFileOf(repro && isOwn(repro) ? repro : path.join(FOLDER, hashJson(result.input).slice(0, 8)));
  const heading = withClientNames(`${name} fails: ${evidence.lines.join("\n  ")}`, clientsOf(trace));
  const story = wholeStory(recording);
  const word = followWord(recording, story);
  const follow = word === undefined ? [] : [`Follow a value, key or operation: ${show} --follow ${shellWord(word)}`];
  try {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    ignoreInGit(path.dirname(file));
    const lines = [heading, ...errorSentences(recording), `Digest ${result.digest}. Columns: ${COLUMNS}.`, ...story];
    writeWhole(file, escapeControls(`${lines.join("\n")}\n`));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return [`The story of the whole run cannot be written to ${file}: ${code}.`, ...follow];
  }
  return [`Every step with its contents, for grep: ${shellPath(shortPath(file))}`, ...follow];
}
