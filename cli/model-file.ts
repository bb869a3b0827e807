/** Loads the user's model (a sequential specification) from the file given with `check --model FILE`. */
import * as fs from "node:fs";
import { loadUserFile } from "../campaign/load-file.ts";
import type { HistoryChecker } from "../checkers/checker.ts";
import { plainChecker } from "../checkers/linearizability/plain/checker.ts";
import type { PlainModel } from "../checkers/linearizability/plain/model.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";

/**
 * Returns a checker for the model that `reference` (FILE or FILE#name) identifies. Throws UsageError unless it
 * identifies exactly one exported model.
 */
export async function checkerIn(reference: string): Promise<HistoryChecker> {
  const [file = "", name] = reference.split(/#(?=[\w$]+$)/);
  if (!fs.statSync(file, { throwIfNoEntry: false })?.isFile())
    throw new UsageError(`--model: there is no file ${quoted(file)}.`);
  const exports = await loadUserFile(file);
  const names = Object.keys(exports).filter((each) => "initial" in Object(exports[each]));
  const models = new Set(names.filter((each) => each === (name ?? each)).map((each) => exports[each]));
  if (models.size === 1) return plainChecker([...models][0] as PlainModel, reference);
  throw new UsageError(
    names.length === 0
      ? `--model: ${file} exports no model, which is an object with the function initial. See docs/simulation/models.md.`
      : `--model: name one of the models in this file: ${names.map((each) => `${file}#${each}`).join(", ")}.`,
  );
}
