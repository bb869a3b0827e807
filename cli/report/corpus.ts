/** What became of repros that were to be added to a corpus. */
import type { AddedRepro } from "../../campaign/corpus-add.ts";

export function corpusLines(added: readonly AddedRepro[]): string[] {
  return added.map(({ target, isNew }) => (isNew ? `added to ${target}` : `already in ${target}`));
}
