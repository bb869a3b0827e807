/** `seedbed keep` and `seedbed corpus`: change and list the corpus. */
import * as path from "node:path";
import { addToCorpus, changeEntries, entryOf, listCorpus, withKept } from "../../campaign/corpus/edit.ts";
import { shortId } from "../../campaign/corpus/file.ts";
import { needsFaults } from "../../campaign/corpus/known-failures.ts";
import { inputsOf, type Repro } from "../../campaign/failures/repro.ts";
import { shareIn } from "../../campaign/corpus/known-shares.ts";
import { describeKinds, formerKindsOf } from "../../campaign/failures/signature.ts";
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { entryDocument, entryLines, keptLines } from "../report/corpus.ts";
import { makeTerminal } from "../terminal.ts";
import { withoutFaults } from "../../run/without-faults.ts";

type Colored = { readonly color?: boolean | undefined };
export type CorpusArguments = Colored & { readonly repros: readonly string[]; readonly known?: string | undefined };
type EntryArguments = Colored & { readonly ids: readonly string[] };

export async function corpusAddCommand({ repros, known, color }: CorpusArguments): Promise<number> {
  if (known?.trim() === "") throw new UsageError("--known: give a reason, such as the address of the bug's report.");
  const entries: Repro[] = [];
  for (const { file, repro } of repros.map(entryOf))
    entries.push(
      known === undefined ? withKept(repro, { known }) : await asKnown(await withKinds(repro, file), file, known),
    );
  print({ color }, addToCorpus(entries).flatMap(keptLines));
  return EXIT.held;
}

/**
 * Returns the repro with its kinds of failure, which campaigns tolerate for a known failure. A repro that does not list
 * them, such as one from an earlier release, is run to determine them.
 */
async function withKinds(repro: Repro, file: string): Promise<Repro> {
  if (repro.verdict !== "failed")
    throw new UsageError(`--known: ${file} is not a failure: its verdict is "${repro.verdict}".`);
  const { isReproOfEpisodes } = await import("../open-repro.ts");
  if (await isReproOfEpisodes(file))
    throw new UsageError(
      `--known: ${file} has the findings of episodes. List those in the scenario's accept (docs/services/episodes.md).`,
    );
  if (repro.kinds !== undefined) return repro;
  const kinds = await kindsOf(file, [repro.input]);
  if (kinds.length > 0) return { ...repro, kinds };
  throw new UsageError(`--known: ${file} does not fail any more. Keep a repro from a new campaign.`);
}

/**
 * Marks the repro as a known failure. Also records what distinguishes it from other failures of the same kind: whether
 * it occurs without faults, and in what share of the campaign's runs.
 */
async function asKnown(repro: Repro, file: string, known: string): Promise<Repro> {
  const { kinds = [], scenario, digest } = repro;
  const isOpen = digest !== null && kinds.some((kind) => needsFaults(repro, kind));
  // Rerun the repro without its faults. If the scenario cannot be loaded, all its kinds of failure count as needing
  // faults, and the output lists them.
  const faultlessInputs = inputsOf(repro).map((input) =>
    withoutFaults(input, { keepsHealing: true, keepsScript: true }),
  );
  const shown = await kindsOf(file, isOpen ? faultlessInputs : []).catch((error): string[] => {
    if (error instanceof UsageError) return [];
    throw error;
  });
  const campaign = new StoredCampaign(path.resolve(file, "../../.."));
  const report = campaign.has("config") && campaign.has("report") ? campaign.report() : undefined;
  const shares = kinds.flatMap((kind) => {
    const share = report && shareIn(report, scenario, kind);
    return share === undefined ? [] : [[kind, share] as const];
  });
  const kindsWithoutFaults = kinds.filter((kind) => shown.includes(kind));
  return withKept(repro, {
    known,
    ...(kindsWithoutFaults.length > 0 && { kindsWithoutFaults }),
    ...(shares.length > 0 && { shares: Object.fromEntries(shares) }),
  });
}

async function kindsOf(file: string, inputs: readonly Repro["input"][]): Promise<string[]> {
  if (inputs.length === 0) return [];
  const { openRepro, recordedOptions } = await import("../open-repro.ts");
  const opened = await openRepro(file, undefined, () => {});
  const kinds: string[] = [];
  for (const input of inputs) {
    const run = await opened.execute(opened.entry.scenario, input, recordedOptions(opened));
    const former = Object.values(formerKindsOf(run).formerKinds ?? {});
    kinds.push(...describeKinds(run), ...former.filter((kind) => opened.repro.kinds?.includes(kind)));
  }
  return kinds;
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
