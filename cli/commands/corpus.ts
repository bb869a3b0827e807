/** `seedbed keep` and `seedbed corpus`: change and list the corpus of the working folder. */
import { addToCorpus, changeEntries, entryOf, listCorpus, withKept } from "../../campaign/corpus-edit.ts";
import { shortId } from "../../campaign/corpus-file.ts";
import type { Repro } from "../../campaign/repro.ts";
import { describeKinds } from "../../campaign/signature.ts";
import { episodeNumber } from "../../run/episodes.ts";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { entryDocument, entryLines, keptLines } from "../report/corpus.ts";
import { makeTerminal } from "../terminal.ts";

type Colored = { readonly color?: boolean | undefined };
export type CorpusArguments = Colored & { readonly repros: readonly string[]; readonly known?: string | undefined };
type EntryArguments = Colored & { readonly ids: readonly string[] };

export async function corpusAddCommand({ repros, known, color }: CorpusArguments): Promise<number> {
  if (known?.trim() === "") throw new UsageError("--known: give a reason, such as the address of the bug's report.");
  const entries: Repro[] = [];
  for (const { file, repro } of repros.map(entryOf))
    entries.push(withKept(known === undefined ? repro : await withKinds(repro, file), { known }));
  print({ color }, addToCorpus(entries).flatMap(keptLines));
  return EXIT.held;
}

/** A known entry excuses its kinds. A repro that does not name them, as of an earlier release, is run to learn them. */
async function withKinds(repro: Repro, file: string): Promise<Repro> {
  if (repro.verdict !== "failed")
    throw new UsageError(`--known: ${file} is not a failure: its verdict is "${repro.verdict}".`);
  if (episodeNumber(repro.input.seed) !== null)
    throw new UsageError(
      `--known: ${file} has the findings of episodes. List those in the scenario's accept (docs/services/episodes.md).`,
    );
  if (repro.kinds !== undefined) return repro;
  const { openRepro, recordedOptions } = await import("../open-repro.ts");
  const opened = await openRepro(file, undefined, () => {});
  const kinds = describeKinds(await opened.execute(opened.entry.scenario, repro.input, recordedOptions(opened)));
  if (kinds.length > 0) return { ...repro, kinds };
  throw new UsageError(`--known: ${file} does not fail any more. Keep a repro from a new campaign.`);
}

export function corpusListCommand(args: Colored & { readonly json: boolean }): number {
  const entries = listCorpus();
  if (args.json) print(args, [JSON.stringify(entries.map(entryDocument), null, 2)]);
  else print(args, entries.length === 0 ? ["corpus/ has no entries"] : entries.flatMap(entryLines));
  return EXIT.held;
}

export function corpusRemoveCommand(args: EntryArguments): number {
  const lines = changeEntries(args.ids, () => null).map(
    (each) => `removed ${shortId(each.corpusId)} from ${each.file}`,
  );
  print(args, lines);
  return EXIT.held;
}

export function corpusFixedCommand(args: EntryArguments): number {
  const lines = changeEntries(args.ids, ({ repro }) => withKept(repro, { known: undefined })).map(
    ({ corpusId, file }) => `${shortId(corpusId)} in ${file} is an ordinary entry: if it fails, so does the campaign`,
  );
  print(args, lines);
  return EXIT.held;
}

function print(args: Colored, lines: readonly string[]): void {
  makeTerminal(args).out(`${lines.join("\n")}\n`);
}
