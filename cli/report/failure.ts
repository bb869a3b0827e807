/**
 * Formats a failure in at most 15 lines: the seed, the violated property, its evidence, the preceding faults, and the
 * next command to run.
 */
import type { ChalkInstance } from "chalk";
import { type Operation, show } from "../../checkers/history.ts";
import { type Verdict, violatingOperation } from "../../checkers/verdict.ts";
import { isServerKind } from "../../nemesis/kinds/servers.ts";
import { breaksSomething } from "../../nemesis/kinds/registry.ts";
import { NOTE } from "../../run/verdict/denials.ts";
import type { FaultWindow, PropertyResult, RunResult } from "../../run/result.ts";
import { type ClientNames, withClientNames } from "../../run/clients/client-names.ts";
import { describeFates, linksOfFates } from "../../explain/trace/fates.ts";
import { shownProof } from "../../explain/story/focus/violation.ts";
import { listed } from "../../explain/story/lines/words.ts";
import { namedFaults, placeText } from "./named-faults.ts";
import { wrapped } from "./style.ts";
import { runLabel, type RunOrigin } from "../../campaign/runs/run-name.ts";
import { SCRIPT_PROPERTY } from "../../run/script/records.ts";
import { withEnds } from "../../sim/short-text.ts";
import { provenAtUs } from "../../run/verdict/violation-time.ts";

const LINES_MAX = 15;
const WIDTH_MAX = 160;
/** Maximum length of the violating operation, which leaves room for its marker. */
const MARKED_MAX = WIDTH_MAX - 24;
const NOTE_LINES_MAX = 6;
const REASON_LINES_MIN = 3;
const SENTENCE_LINES_MAX = 4;
const PROOF_MAX = 6;
const FAULTS_MAX = 4;
const SENTENCES_WITH_PROOF = 4;

/** The data needed to print a run that failed or has an unknown verdict. */
export type FailedRun = RunOrigin & {
  readonly result: Pick<RunResult, "scenario" | "seed" | "verdict" | "properties" | "episodes"> & {
    readonly input?: Pick<RunResult["input"], "settings" | "plan" | "choices">;
  };
  /** The kind and time span of each injected fault, or null if they are not known. */
  readonly faultWindows: readonly FaultWindow[] | null;
  /** The verdict of each property, with its evidence. */
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  readonly clients?: ClientNames;
};

export type FailureText = FailedRun & {
  readonly result: RunResult;
  /** The command suggested at the end. It replays the run, unless `label` names another purpose. */
  readonly replay: string;
  readonly label?: string;
  /** True if the run tested real servers, in which case its time is real and it has no digest. */
  readonly isLive?: boolean;
};

/** Formats a single failed run, ending with its operation counts, its digest and the suggested command. */
export function formatFailure(failure: FailureText, style: ChalkInstance): string[] {
  const { result, isLive = false, label = isLive ? "run the plan again" : "replay" } = failure;
  const { ok, fail, info } = result.operations;
  const seconds = (result.virtualUs / 1e6).toFixed(2);
  const ending = [
    `  ops: ${ok} ok, ${fail} fail (no effect), ${info} info (outcome unknown) in ${isLive ? `${seconds} s` : `${seconds} virtual s; trace digest ${result.digest ?? "none"}`}`,
    `  ${label}: ${style.bold(failure.replay)}`,
  ];
  // Episodes against real processes have no fault plan, virtual time or digest.
  return result.episodes !== undefined && result.digest === null
    ? failureLines({ ...failure, faultWindows: null }, ending.slice(1), style)
    : failureLines(failure, ending, style);
}

/**
 * Formats a failure, followed by the lines of `ending`. The evidence is truncated to leave room for all of those lines.
 */
export function failureLines(failure: FailedRun, ending: readonly string[], style: ChalkInstance): string[] {
  const { result, faultWindows } = failure;
  const [first, ...others] = result.properties.filter(({ verdict }) => verdict === "invalid");
  const word = result.verdict === "failed" ? style.red.bold("FAIL") : style.yellow.bold("UNKNOWN");
  const head = [`${word}  ${result.scenario}  ${runLabel({ ...failure, seed: result.seed })}`];
  if (first !== undefined) {
    const also = others.length > 0 ? `; also ${others.map(({ name }) => name).join(", ")}` : "";
    head.push(
      `  ${style.bold(first.name)}${first.monitor && first.name !== SCRIPT_PROPERTY ? " (detected by a monitor)" : ""}${also}`,
    );
  }
  const tail = [...(faultWindows === null ? [] : [`  faults: ${describeFaults(failure, faultWindows)}`]), ...ending];
  const room = LINES_MAX - head.length - tail.length;
  const notes = noteLines(result)
    .flatMap(whole)
    .slice(0, Math.min(NOTE_LINES_MAX, room - REASON_LINES_MIN));
  const reasons = reasonsOf(failure).map((line) => withClientNames(line, failure.clients));
  const shown = atMost(reasons, room - notes.length, (more) => `… ${more} more lines in verdict.json`);
  // If the reason starts with a note, that note casts doubt on the whole failure, so print the notes first.
  const lines = isNote(decidingOf(result)?.reason ?? "") ? [...notes, ...shown] : [...shown, ...notes];
  return [...head, ...lines.map((line) => cut(`    ${line}`)), ...tail];
}

/**
 * Returns the evidence of the first property that is invalid (or else unknown): its first sentences, and then the
 * operations that prove the violation.
 */
function reasonsOf({ result, verdicts }: FailedRun): string[] {
  const property = decidingOf(result);
  if (property === undefined) return [];
  const { findings = [] } = result.episodes ?? {};
  if (findings.length > 0) return findings.map(({ title }) => title);
  const evidence = verdicts.find(({ name }) => name === property.name)?.verdict;
  const lines = property.reason.split("\n").filter((line) => !isNote(line));
  // Wrap these lines instead of truncating them: an unknown verdict's reason often ends with advice, and a violation's
  // first sentence with the difference.
  if (property.verdict === "unknown") return lines.flatMap(whole);
  const { proof = [], differences = [] } = evidence?.kind === "invalid" ? evidence.evidence : {};
  const head = [
    ...atMost(whole(lines[0]!), SENTENCE_LINES_MAX, (more) => `… ${more} more lines in verdict.json`),
    ...differences.flatMap(({ text }) => wrapped("  ", text, WIDTH_MAX - 4, "    ")),
  ];
  const others = lines.slice(1 + differences.length);
  if (evidence?.kind !== "invalid" || proof.length === 0) return [...head, ...others];
  const sentences = [
    ...head,
    ...atMost(others, SENTENCES_WITH_PROOF - 1, (more) => `… ${more} more lines in verdict.json`),
  ];
  const operationsMax = Math.max(1, Math.min(PROOF_MAX + 1, SENTENCES_WITH_PROOF + PROOF_MAX - sentences.length));
  const shown = shownProof(evidence.evidence, proof.length > operationsMax ? Math.max(1, operationsMax - 1) : Infinity);
  const violation = violatingOperation(evidence.evidence);
  return [
    ...sentences,
    ...shown.map((each) =>
      each === violation ? `${withEnds(describeOperation(each), MARKED_MAX)}  <- violation` : describeOperation(each),
    ),
    ...(shown.length < proof.length ? [`… and ${proof.length - shown.length} more operations in verdict.json`] : []),
  ];
}

function decidingOf({ properties }: FailedRun["result"]): PropertyResult | undefined {
  return (
    properties.find(({ verdict }) => verdict === "invalid") ?? properties.find(({ verdict }) => verdict === "unknown")
  );
}

/**
 * Returns the notes of a run that did not pass, which list what the simulator denied its programs: add-ons, APIs, and
 * names that did not resolve.
 */
export function noteLines(result: FailedRun["result"]): string[] {
  return (decidingOf(result)?.reason.split("\n") ?? []).filter(isNote);
}

function isNote(line: string): boolean {
  return line.startsWith(NOTE);
}

/** Wraps a line at spaces, so that it fits the output width without being truncated. */
function whole(line: string): string[] {
  return wrapped("", line, WIDTH_MAX - 4);
}

/** Limits `lines` to `max` lines. If some are omitted, the last line is `rest` of their number. */
function atMost(lines: readonly string[], max: number, rest: (more: number) => string): readonly string[] {
  return lines.length > max ? [...lines.slice(0, max - 1), rest(lines.length - max + 1)] : lines;
}

export function describeOperation(operation: Operation): string {
  const { process, f, key, input, output, isPending } = operation;
  const what = [f, key, input === null ? null : show(input)]
    .filter((word) => word !== null && word !== undefined)
    .join(" ");
  // Print "ok" for an operation with an input that returned nothing or that same input, as writes do. A read that
  // returned nothing shows null.
  const isDone = input !== null && (output === input || output === null);
  const answer = isPending ? noResultText(operation) : isDone ? "ok" : `-> ${show(output)}`;
  return `process ${String(process).padEnd(3)} ${`${what} ${answer}`.padEnd(36)} ${timesText(operation)}`;
}

export function noResultText({ failedUs }: Operation): string {
  return failedUs === undefined ? "(outcome unknown)" : "(failed)";
}

export function timesText({ isPending, callUs, returnUs, failedUs }: Operation): string {
  const endUs = isPending ? failedUs : returnUs;
  return `${(callUs / 1000).toFixed(1)} - ${endUs === undefined ? "?" : (endUs / 1000).toFixed(1)} ms`;
}

function cut(line: string): string {
  return line.length > WIDTH_MAX ? `${line.slice(0, WIDTH_MAX - 1)}…` : line;
}

/**
 * Selects the faults to print, in their original order. Among the faults that had an effect, it first takes one
 * fault of each server-specific kind, then one of each disruptive kind, and then the kinds of the most recent faults.
 * Within a kind, it takes the longest fault first.
 */
function mainFaults<T extends FaultWindow>(faults: readonly T[]): T[] {
  const latest = faults.filter(({ isIdle }) => !isIdle).reverse();
  const longest = latest.toSorted((x, y) => y.endUs - y.startUs - (x.endUs - x.startUs));
  const effective = latest.flatMap(({ kind }) =>
    longest.splice(
      longest.findIndex((each) => each.kind === kind),
      1,
    ),
  );
  const firstOfKinds = effective.filter(({ kind }, i) => effective.findIndex((other) => other.kind === kind) === i);
  const ofServers = firstOfKinds.filter(({ kind }) => isServerKind(kind));
  const breaking = [...new Set([...ofServers, ...firstOfKinds.filter(({ kind }) => breaksSomething(kind))])];
  const ranked = [...new Set([...breaking.slice(0, FAULTS_MAX - 1), ...effective, ...faults.toReversed()])];
  return faults.filter((fault) => ranked.indexOf(fault) < FAULTS_MAX);
}

/** Names the main faults that began before the violation, and counts the others. */
function describeFaults(failure: FailedRun, windows: readonly FaultWindow[]): string {
  const { plan, choices = [] } = failure.result.input ?? {};
  const violationUs = provenAtUs(failure);
  const before = namedFaults(windows, plan)
    .filter(({ startUs }) => startUs <= violationUs)
    .sort((x, y) => x.startUs - y.startUs);
  const shown = mainFaults(before);
  const hidden = before.length - shown.length;
  const areEarlier = before[hidden] === shown[0];
  const later = windows.filter(({ startUs, isKeptDown }) => startUs > violationUs && !isKeptDown);
  // A violation may depend on a later read that its report does not list, so later faults can matter too. Name their
  // kinds if no fault precedes the violation.
  const kinds = before.length > 0 ? "" : ` (${listed(later.map(({ kind }) => kind))})`;
  const fates = describeFates(choices);
  const parts = [
    ...(hidden > 0 && areEarlier ? [`${hidden} earlier`] : []),
    ...shown.map(({ text, startUs, endUs }) => `${text} ${spanText(startUs, endUs)}`),
    ...(areEarlier ? [] : [`${hidden} more`]),
    ...(later.length > 0 ? [`${later.length} later${kinds}`] : []),
    ...(fates === null ? [] : [`${fates}${placeText(linksOfFates(choices))}`]),
  ];
  return parts.length === 0 ? "none" : parts.join(", ");
}

function spanText(startUs: number, endUs: number): string {
  const [start, end] = [startUs, endUs].map((us) => (us / 1000).toFixed(0));
  return start === end ? `at ${start} ms` : `${start}-${end} ms`;
}
