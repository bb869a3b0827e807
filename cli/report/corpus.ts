/** Formats the corpus as text: the result of `keep`, the list of entries, and the entries' results in a campaign. */
import * as path from "node:path";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { KeptFailure, ListedEntry } from "../../campaign/corpus/edit.ts";
import { CORPUS_FOLDER, shortId } from "../../campaign/corpus/file.ts";
import { patchFile } from "../../campaign/corpus/patch-files.ts";
import type { Repair } from "../../campaign/corpus/report.ts";
import { needsFaults } from "../../campaign/corpus/known-failures.ts";
import { OR_OBLIGATION } from "../../campaign/failures/deleted-rules.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";
import { counted, grouped } from "./style.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

/** Turns a subcommand into the full command that the user should type, such as "list" into "npx seedbed list". */
type Command = (words: string) => string;
type Report = Pick<CampaignReport, "corpus" | "stopped" | "failureKinds" | "vacuous">;

const OUTCOMES = { added: "added to", updated: "updated in", unchanged: "already in" };
const ENTRIES_SHOWN_MAX = 10;

export function keptLines({ target, outcome, corpusId, repro }: KeptFailure): string[] {
  const { kept, kinds = [] } = repro;
  const head = `${OUTCOMES[outcome]} ${target}`;
  if (kept?.known === undefined) return [outcome === "updated" ? `${head}, as an ordinary entry` : head];
  return [
    `${head}, as the known failure ${shortId(corpusId)}. Campaigns tolerate:`,
    ...kinds.map((kind) => `  ${kind}${needsFaults(repro, kind) ? " (in runs that need faults)" : ""}`),
  ];
}

type EntryDocument = {
  readonly id: string;
  readonly scenario: string;
  readonly file: string;
  readonly line: number;
  readonly seed: string;
  readonly kinds: readonly string[];
  readonly runs: readonly ("full" | "shrunk")[];
  readonly known?: string;
  /** The path of the patch that brings back the entry's bug. */
  readonly bug?: string;
  readonly verifiedWith?: string;
};

export function entryDocument({ corpusId, file, line, repro }: ListedEntry): EntryDocument {
  const { scenario, input, property, kinds = property === null ? [] : [property], kept, shrunk } = repro;
  const runs: EntryDocument["runs"] = kept?.other ? ["full", "shrunk"] : [shrunk === undefined ? "full" : "shrunk"];
  const known = kept?.known === undefined ? {} : { known: kept.known };
  const bug = kept?.bug === undefined ? {} : { bug: patchFile(file, kept.bug) };
  const verified = kept?.verifiedWith === undefined ? {} : { verifiedWith: kept.verifiedWith };
  return { id: shortId(corpusId), scenario, file, line, seed: input.seed, kinds, runs, ...known, ...bug, ...verified };
}

export function entryLines(entry: ListedEntry): string[] {
  const { id, scenario, file, seed, kinds, runs, known, bug, verifiedWith } = entryDocument(entry);
  const place = path.dirname(file) === CORPUS_FOLDER ? "" : `  in ${file}`;
  const details = [...kinds, ...(known === undefined ? [] : [`known: ${JSON.stringify(known)}`])];
  if (bug !== undefined)
    details.push(`bug: ${bug} (${verifiedWith ? `verified with ${verifiedWith}` : "not verified"})`);
  return [
    `${id}  ${scenario}  ${runLabel({ seed, isRepro: true })}  (${runs.join(" and ")} run)${place}`,
    ...details.map((line) => `          ${line}`),
  ];
}

/**
 * Returns the summary line that says how many corpus entries ran, or why they did not. Returns no line for a report of
 * an earlier release, which lacks this data.
 */
export function corpusLine({ corpus, stopped }: Report): string[] {
  if (corpus === undefined) return [];
  const { entries, known, verified, nearRuns, unknownRuns, skipped, refused, inOtherShards } = corpus;
  const near = `, with ${counted(nearRuns, "variation")} of ${entries === 1 ? "it" : "them"}`;
  const unknown = unknownRuns === 0 ? "" : ` (${grouped(unknownRuns)} without a verdict)`;
  const ran = `${countedEntries(entries)} ran${known === 0 ? "" : ` (${grouped(known)} known)`}`;
  const parts = [
    ...(entries === 0 ? [] : [`${ran}${nearRuns === 0 ? "" : near}${unknown}`]),
    ...(verified === undefined || entries === known ? [] : [`${grouped(verified)} verified`]),
    ...(refused.length === 0 ? [] : [`${countedEntries(refused.length)} cannot run`]),
    ...(skipped === undefined ? [] : [`${countedEntries(skipped.entries)} skipped because of ${skipped.by}`]),
    ...(inOtherShards === undefined ? [] : [`${countedEntries(inOtherShards)} in other shards`]),
  ];
  const none = stopped === undefined ? "no entries for this campaign in corpus/" : "no entries ran";
  return [`corpus: ${parts.length === 0 ? none : parts.join("; ")}`];
}

/** Returns all lines about the corpus that need the user's attention. */
export function corpusConcerns(report: Report, command: Command): string[] {
  return [...entryConcerns(report, command), ...decayLines(report, command)];
}

/**
 * Returns a line for each fault kind, message type or mark that occurred in a corpus entry's original failure, but no
 * longer occurs in the entry's runs. A last line suggests how to verify such entries.
 */
export function decayLines({ corpus }: Pick<Report, "corpus">, command: Command): string[] {
  const needing = new Map<string, string[]>();
  for (const { scenario, id, lost } of corpus?.drifted ?? [])
    for (const each of lost) {
      const what = `${scenario} no longer reach the ${each.replace(/ (.*)/s, (_, name) => ` ${JSON.stringify(name)}`)}`;
      needing.set(what, [...(needing.get(what) ?? []), id]);
    }
  if (needing.size === 0) return [];
  return [
    ...[...needing].map(([what, ids]) => `corpus: these entries of ${what}: ${ids.join(", ")}`),
    `corpus: such an entry may no longer test its bug. To find out, store the bug's patch and verify the entry: ${command("keep ID --bug FILE")}`,
  ];
}

/** Returns one line for each corpus entry that needs the user's attention, with the suggested action. */
export function entryConcerns({ corpus, failureKinds = [], vacuous = [] }: Report, command: Command): string[] {
  const { cut = 0, failed = [], gone = [], unconfirmed = [], suspended = [], refused = [] } = corpus ?? {};
  const keep = ({ repro = "", known = "" }: Repair): string =>
    command(`keep ${shellPath(path.relative(".", repro))} ${shellFlag("--known", known)}`);
  const hasChanged = (id: string): boolean =>
    gone.some((each) => each.id === id) && failed.some((each) => each.id === id && each.isOtherKind && !each.isNear);
  const lines = [
    ...(corpus?.moved ?? []).map((sentence) => `corpus: ${sentence}`),
    ...(corpus?.ofDeletedRules ?? []).map(
      ({ scenario, id, mayBeObligation }) =>
        `corpus: entry ${id} of ${scenario} was kept for a design rule that has been deleted${mayBeObligation ? OR_OBLIGATION : ""}`,
    ),
    ...(corpus?.stale ?? []).flatMap(({ scenario, id, messages }) =>
      messages.map(
        (name) =>
          `corpus: a fault of entry ${id} of ${scenario} names the message ${JSON.stringify(name)}, which no longer occurs, so the entry may miss its bug. If the message was renamed, rename it in the entry too.`,
      ),
    ),
    ...refused.map(
      ({ scenario, id, reason }) =>
        `corpus: ${scenario} cannot run entry ${id}: ${reason.replace(/\s*\n\s*/g, " ")} Edit the entry, or remove it: ${command(`corpus remove ${id}`)}`,
    ),
    ...gone.flatMap(({ scenario, id, kinds, recordedBy, ...repair }) => {
      const head = `corpus: known entry ${id} of ${scenario} no longer`;
      if (hasChanged(id) || vacuous.some((each) => each.endsWith(`corpus fixed ${id}`))) return [];
      const upgrade =
        recordedBy === undefined
          ? ""
          : ` Seedbed ${recordedBy} recorded it, and this release may run it differently. If its bug remains, remove the entry, and find and keep the bug again.`;
      if (kinds === undefined)
        return `${head} reproduces.${upgrade} If its bug is fixed: ${command(`corpus fixed ${id}`)}`;
      const update = repair.repro && `. To update it: ${command(`corpus remove ${id}`)} && ${keep(repair)}`;
      return `${head} shows ${kinds.join("; ")}${update ?? ""}`;
    }),
    ...unconfirmed.map(
      ({ scenario, id }) => `corpus: known entry ${id} of ${scenario} did not reproduce in the time it had`,
    ),
    ...failed.map(({ scenario, id, isNear, isOtherKind, ...repair }) => {
      const how = isNear
        ? `fails in a variation${isOtherKind ? ", with another kind" : ""}`
        : isOtherKind
          ? "now fails with another kind"
          : "fails as recorded";
      const isRepairable = repair.repro !== undefined && (hasChanged(id) || (isNear && !isOtherKind));
      return `corpus: entry ${id} of ${scenario} ${how}${isRepairable ? `. If that is the known bug: ${keep(repair)}` : ""}`;
    }),
    ...failureKinds.flatMap(({ kind, repro, knownWithFaults: known }) =>
      known === undefined || repro === null
        ? []
        : `corpus: ${kind} is known only with faults. If the known bug needs none: ${keep({ repro, known })}`,
    ),
    ...suspended.map(
      ({ scenario, id }) => `corpus: entry ${id} of ${scenario} meets a known failure, which may hide its own bug`,
    ),
  ];
  const more = lines.length - ENTRIES_SHOWN_MAX;
  return [
    ...lines.slice(0, ENTRIES_SHOWN_MAX),
    ...(more > 0 ? [`corpus: ${more} more, in report.json`] : []),
    ...(cut === 0
      ? []
      : [`corpus: the variations of ${countedEntries(cut)} were stopped at a quarter of --time-limit`]),
  ];
}

function countedEntries(count: number): string {
  return counted(count, "entry", "entries");
}
