/** `seedbed keep` and `seedbed corpus`: change and list the corpus. */
import * as fs from "node:fs";
import * as path from "node:path";
import { readEntryPatch } from "../../campaign/bugs/entry-patch.ts";
import { PatchError } from "../../campaign/bugs/patch.ts";
import { reversedFix } from "../../campaign/bugs/reversed-fix.ts";
import { patchedFolder, patchFile, storedPatch, storePatch } from "../../campaign/corpus/patch-files.ts";
import { ignoreInGit } from "../../runtime/files/git-ignore.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { targetOf } from "../latest-campaign.ts";
import { toolCommand } from "../tool-command.ts";
import {
  addToCorpus,
  changeEntries,
  corpusFileFor,
  entriesNamed,
  entryOf,
  entryWith,
  fullId,
  isNamed,
  type ListedEntry,
  listCorpus,
  withKept,
} from "../../campaign/corpus/edit.ts";
import { shortId, writing } from "../../campaign/corpus/file.ts";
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
export type CorpusArguments = Colored & {
  readonly repros: readonly string[];
  readonly known?: string | undefined;
  readonly bug?: string | undefined;
};
type EntryArguments = Colored & { readonly ids: readonly string[] };

const FILES_SHOWN_MAX = 4;

export async function corpusAddCommand({ repros, known, bug, color }: CorpusArguments): Promise<number> {
  if (bug !== undefined && known !== undefined)
    throw new UsageError('--bug and --known exclude each other. After the fix, "corpus fixed" offers the patch.');
  if (bug !== undefined) {
    print({ color }, await keepWithBug(repros, bug));
    return EXIT.held;
  }
  if (known?.trim() === "") throw new UsageError("--known: give a reason, such as the address of the bug's report.");
  const entries: Repro[] = [];
  for (const { file, repro } of repros.map(failureOf))
    entries.push(
      known === undefined ? withKept(repro, { known }) : await asKnown(await withKinds(repro, file), file, known),
    );
  print({ color }, addToCorpus(entries).flatMap(keptLines));
  return EXIT.held;
}

function failureOf(given: string): ReturnType<typeof entryOf> {
  return entryOf(targetOf("keep", given).target);
}

/** Stores the patch in the file `bug` for failures and existing entries. Returns the lines to print. */
async function keepWithBug(given: readonly string[], bug: string): Promise<string[]> {
  const all = listCorpus();
  const ids = given.filter((each) => all.some((entry) => isNamed(entry, each)) || /^(?=.*[a-f])[\da-f]{8}$/.test(each));
  const failures = given.filter((each) => !ids.includes(each)).map(failureOf);
  const targets = [...entriesNamed(ids), ...failures.map(({ repro }) => ({ repro, file: corpusFileFor(repro) }))];
  const patches = new Map(targets.map(({ file }) => [file, patchFor(file, bug)]));
  for (const { repro } of failures) {
    const file = corpusFileFor(repro);
    demandNoOtherPatch(file, repro, bug, patches.get(file)!.text);
  }
  // If the sources already contain the patch, either the bug is not fixed yet, or the user has passed the fix instead
  // of the bug. Replay a failure to distinguish the two: it fails only if the bug is still present.
  const isUnfixed = [...patches.values()].some(({ isApplied }) => isApplied);
  if (isUnfixed) {
    const [first] = failures;
    if (first === undefined || (await kindsOf(first.file, [first.repro.input])).length === 0)
      throw new UsageError(
        `--bug: the sources already contain the changes of ${bug}. If it is the fix, give its reverse, as from: git diff -R`,
      );
  }
  const added = addToCorpus(failures.map(({ repro }) => repro));
  const lines = added.flatMap(keptLines);
  const named = [...ids, ...added.map(({ target, corpusId }) => fullId({ file: target, corpusId }))];
  const replaced = new Set<string>();
  changeEntries(named, ({ file, corpusId, repro }) => {
    const name = storePatch(file, bug, (patches.get(file) ?? patchFor(file, bug)).text);
    const former = repro.kept?.bug === undefined || repro.kept.bug === name ? null : patchFile(file, repro.kept.bug);
    if (former !== null) replaced.add(former);
    lines.push(
      `the bug of ${shortId(corpusId)} is in ${patchFile(file, name)}${former ? `, which replaces ${former}` : ""}`,
    );
    return withKept(repro, { bug: name, known: undefined, verifiedWith: undefined });
  });
  const deleted = [...replaced].filter((file) => !fs.existsSync(file));
  const advice = isUnfixed
    ? "Once the bug is fixed, check that the corpus finds it"
    : "To check that the corpus finds the bug";
  return [
    ...lines,
    ...deleted.map((file) => `deleted ${file}, which no entry has any longer`),
    `${advice}: ${toolCommand()} corpus verify`,
  ];
}

/**
 * Throws UsageError if the failure is already a corpus entry whose patch differs from `text`, the content of the file
 * `bug`. Two bugs can fail on the same input, but an entry can store only one patch.
 */
function demandNoOtherPatch(corpus: string, failure: Repro, bug: string, text: string): void {
  const entry = entryWith(corpus, failure);
  const name = entry?.repro.kept?.bug;
  if (entry === undefined || name === undefined || (storedPatch(corpus, name) ?? text) === text) return;
  const id = shortId(entry.corpusId);
  throw new UsageError(
    [
      `--bug: this run is already the entry ${id}, whose bug is in ${patchFile(corpus, name)}. Nothing was changed.`,
      `If ${bug} is another bug, keep another failure of it, from a different seed.`,
      `To replace the entry's patch: ${toolCommand()} keep ${id} --bug ${shellPath(bug)}`,
    ].join("\n"),
  );
}

function patchFor(corpus: string, bug: string): ReturnType<typeof readEntryPatch> {
  try {
    return readEntryPatch(bug, patchedFolder(corpus));
  } catch (error) {
    throw error instanceof PatchError ? new UsageError(`--bug: ${bug} does not apply: ${error.message}.`) : error;
  }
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
  for (const each of opened.elsewhere) makeTerminal({}).err(`${each}\n`);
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
  const entries = changeEntries(args.ids, ({ repro }) => withKept(repro, { known: undefined }));
  const lines = entries.map(
    ({ corpusId, file }) => `${shortId(corpusId)} in ${file} is an ordinary entry: if it fails, so does the campaign`,
  );
  print(args, [...lines, ...patchOffer(entries.filter(({ repro }) => repro.kept?.bug === undefined))]);
  return EXIT.held;
}

/**
 * Saves a patch that reverses the user's latest change, presumably the fix. Returns the lines that suggest storing it
 * with `keep --bug` for these entries.
 */
function patchOffer(entries: readonly ListedEntry[]): string[] {
  if (entries.length === 0) return [];
  const ids = [...new Set(entries.map(({ corpusId }) => shortId(corpusId)))];
  const keep = (file: string): string => `  ${toolCommand()} keep ${ids.join(" ")} --bug ${file}`;
  const fix = reversedFix(
    patchedFolder(entries[0]!.file),
    entries.map(({ repro }) => repro),
    listCorpus().flatMap(({ file, repro }) => storedPatch(file, repro.kept?.bug) ?? []),
  );
  if (fix === null)
    return [
      'No change in a git repository looks like the fix. For "corpus verify", store a patch that brings the bug back:',
      keep("FILE"),
      "If the fix is in an installed package, compare its file with a copy that still has the bug:",
      "  diff -u node_modules/PACKAGE/index.js BUGGY-COPY.js > FILE",
    ];
  const file = path.join(".seedbed", `${ids[0]}.patch`);
  writing(file, () => {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    ignoreInGit(path.dirname(file));
    fs.writeFileSync(file, fix.patch);
  });
  const files = fix.files.length > FILES_SHOWN_MAX ? `${fix.files.length} files` : fix.files.join(", ");
  return [
    `${file} undoes ${fix.source} to ${files}. If that is the fix, store the patch for "corpus verify":`,
    keep(shellPath(file)),
  ];
}

function print(args: Colored, lines: readonly string[]): void {
  makeTerminal(args).out(`${lines.join("\n")}\n`);
}
