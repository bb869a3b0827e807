/**
 * The rules that select the lines which an explanation always shows, such as the violation and the faults.
 * A step gets no label for its part in the bug, because a correct system also loses unacknowledged writes and compacts
 * old values away.
 */
import type { Trace, TypedRecord } from "../../../sim/trace-records.ts";
import { type CausalTrace, nodeRecordsBefore } from "../../trace/causes.ts";
import type { Focus } from "../focus/focus.ts";
import { shownProof } from "../focus/violation.ts";
import { linksOf } from "../lines/calls.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import { fileLines } from "../lines/file-lines.ts";
import { hasName, type Line, lineAt } from "../lines/line.ts";
import { agreedLines } from "../lines/lines.ts";
import { blamedLines } from "./blamed-call.ts";
import { consequencesOf } from "./consequences.ts";
import { chainTo, fileWorkIn, outagesIn, repliesIn, startOf, stuckClientsIn } from "./deciding.ts";
import { contendedLines, crashLines, folderLines } from "./file-steps.ts";
import { lossLines } from "./follow.ts";
import { dropsIn, keyHistoryOf } from "./key-history.ts";
import type { Failure } from "./pipeline.ts";
import { settingCallsOf, settingChangesOf } from "./setters.ts";
import { laterLines, type Trail } from "./trails.ts";
import { isInEventOf } from "./violation-line.ts";

/** The input of the selection rules: a failure, the lines that could be shown, and what is known about them. */
export type Case = Failure & {
  readonly trace: Trace;
  readonly causal: CausalTrace;
  readonly focus: Focus;
  /** The trace record of the violation. Undefined if the failure is that something never happened. */
  readonly last: TypedRecord | undefined;
  readonly all: readonly Line[];
  /** The lines up to the violation. */
  readonly before: readonly Line[];
  /** Like `before`, but with the lines of messages even if `isNarrated` is true. */
  readonly traffic: readonly Line[];
  readonly faults: readonly FaultLine[];
  readonly violation: Line | undefined;
  /** The line with the scenario's description of the observation that a monitor rejected. */
  readonly rejected: Line | undefined;
  /** The first steps that the scenario's own descriptions flag as wrong (`isWrong`). */
  readonly flaws: readonly Line[];
  readonly trails: readonly Trail[];
  /** True if the scenario describes its steps in its own sentences, instead of by messages, files and observations. */
  readonly isNarrated: boolean;
  /**
   * True if the cause is still unknown: no step is flagged as wrong, and no analysis of a service's requests explains
   * the failure. The rules then trace the violation's values through the run.
   */
  readonly isOpen: boolean;
};

/** A line that a selection rule wants shown, with or without a label. Undefined is ignored. */
export type Found = Line | undefined | [line: Line | undefined, mark: string];

/**
 * Specifies which lines of a rule may share one step. "hosts" merges the same step of several hosts. "series" merges
 * a series of similar steps, if the explanation would otherwise be too long.
 */
export type Merging = "none" | "hosts" | "series";

export type Rule = {
  readonly name: string;
  /** Returns true if the rule is used for this failure. Default: the rule is always used. */
  readonly applies?: (failed: Case) => boolean;
  /** Returns the lines that must be shown. `required` has the lines that earlier rules have selected. */
  readonly lines: (failed: Case, required: readonly Line[]) => readonly Found[];
  /** Which of the rule's lines may share one step. Default: "none". */
  readonly merging?: Merging;
  /**
   * The number of steps that the rule is guaranteed. The rule gets more steps if the explanation has room, so it must
   * list its most important lines first. Default: all of the rule's lines are shown.
   */
  readonly least?: number;
};

export const FIRST_WRONG = "first wrong step";

/**
 * Maximum number of causes shown: for the step that a monitor rejected, and for all steps flagged as wrong together.
 */
const CAUSES_MAX = { rejected: 12, flaws: 18 } as const;

const isOpen = (failed: Case): boolean => failed.isOpen;
const isRaw = (failed: Case): boolean => failed.isOpen && !failed.isNarrated;

export const RULES: readonly Rule[] = [
  { name: "violation", lines: ({ violation }) => [[violation, "violation"]] },
  // The first two steps that the scenario's sentences flag as wrong, with their causes. choose.ts then adds no steps.
  { name: "flaws", lines: flawLines },
  // The lines that a host logged in the event of the violation, or in the event of a step that is flagged as wrong.
  {
    name: "logs",
    lines: ({ before, last, flaws }) =>
      before.filter((line) => line.sort === "log" && [last, ...flaws].some((step) => isInEventOf(step, line))),
  },
  { name: "faults", lines: ({ faults }) => faults.map(({ line, isNeeded }) => [line, isNeeded ? "fault" : ""]) },
  // For a needed action, the next change of state on its host.
  { name: "first change of an action", lines: ({ faults }) => faults.map(({ change }) => change) },
  // The requests on which the failure of a service rests (../requests/).
  {
    name: "findings",
    lines: ({ findings, trace }) =>
      (findings?.steps ?? []).map(({ at, text, mark, origin }) => [
        { ...lineAt(trace, at, "finding", text, origin), data: text },
        mark,
      ]),
  },
  // The last progress of a stalled run, and the steps with which its loop began.
  { name: "stall", applies: ({ loop }) => loop !== undefined, lines: stallLines },
  { name: "files", lines: filesOf },
  // The operations that the heading names or lists.
  { name: "named calls", applies: ({ findings }) => findings === undefined, lines: namedCalls },
  // Up to 36 steps of the call that wrote a lost element of a list, set, queue or store, and of the next call on its
  // key.
  {
    name: "lost element",
    applies: isOpen,
    lines: ({ evidence, recording, all, focus, end, violation }) =>
      lossLines(evidence, all, linksOf(recording.outcome, all), focus).map((line) =>
        line.at === end ? (violation ?? line) : line,
      ),
  },
  // The delivery or timer that started the event of the violation.
  {
    name: "trigger",
    applies: ({ violation }) => violation !== undefined,
    lines: (failed) => triggerOf(failed.violation!, failed, failed.end),
  },
  // The first call of `agree` with the key of the violation.
  { name: "disputed key", lines: disputedLines },
  // The steps in which a wrong value reached each host on its way, and was stored there. For a lost value, the last step
  // that stored the value, and the next steps that lost, loaded or replaced it.
  { name: "trails", lines: ({ trails }) => trails.flatMap(({ steps }) => steps) },
  // The last changes and reads of files that several processes use.
  { name: "contended files", applies: isOpen, lines: ({ before }) => contendedLines(before) },
  // The call that hangs or throws, with its unanswered requests.
  {
    name: "blamed call",
    lines: ({ recording, before }, required) =>
      blamedLines(recording, before).map(([line, mark]) => [
        required.find(({ at, sort }) => at === line.at && sort === "finding") ?? line,
        mark,
      ]),
  },
  // The last three messages that led to the violation.
  {
    name: "chain",
    applies: (failed) => failed.isOpen && failed.end !== null,
    lines: ({ end, before, causal }) => chainTo(end!, before, causal),
    merging: "series",
  },
  // The messages that the client received during its wrong call.
  { name: "replies", lines: ({ traffic, focus }) => repliesIn(traffic, focus), merging: "series" },
  // The file calls that the listed operations began, including calls that were pending when an operation returned.
  {
    name: "file work",
    applies: isOpen,
    lines: ({ before, focus, causal }) => fileWorkIn(before, focus, causal),
    merging: "series",
  },
  // Each crash and restart, except those of clients whose state a violated invariant did not read.
  { name: "outages", lines: ({ before, causal, focus }) => outagesIn(before, causal, focus), merging: "series" },
  // In a liveness failure, each client's first failing call and its connections.
  {
    name: "stuck clients",
    applies: ({ evidence }) => evidence.sort === "liveness",
    lines: ({ all, focus, causal }) => stuckClientsIn(all, focus, causal),
    merging: "series",
  },
  // The last changes of the values that a violated invariant read, with their causes, and the last call that it read.
  { name: "compared values", applies: ({ focus }) => focus.compared !== undefined, lines: settingChangesOf, least: 16 },
  // The first steps that discard a host's latest write of the key, or of a missed value. Each such step is shown with
  // the discarded write, and with the snapshot or rewrite that replaced the write.
  { name: "drops", applies: isRaw, lines: dropsIn, least: 5 },
  // One message of each type that a needed action or a restart caused.
  {
    name: "messages of actions",
    applies: isRaw,
    lines: (failed, required) => consequencesOf(failed, required, true),
    merging: "hosts",
    least: 8,
  },
  // The steps that stored the key, on the first host that dropped it, stored a missed value, or gave the wrong result.
  // For a needed crash, also the host's last rewrite before it and its first load afterwards.
  { name: "key history", applies: isRaw, lines: keyHistoryOf, least: 0 },
  // The calls that wrote the values of the violation, and the last call on each object that a monitor's violation names.
  { name: "setting calls", applies: isOpen, lines: settingCallsOf, least: 0 },
  // One message of each type that a needed fault lost, or that a timer first sent during the fault.
  {
    name: "messages of faults",
    applies: isRaw,
    lines: (failed, required) => consequencesOf(failed, required, false),
    merging: "hosts",
    least: 0,
  },
  // If a value seems lost, up to three steps after the violation have that value or its id. They show that it is late.
  {
    name: "afterwards",
    applies: ({ last, isNarrated, evidence }) => last !== undefined && !isNarrated && !!evidence.named?.isLost,
    lines: ({ trails, all, focus }) => laterLines(trails, all, focus),
    least: 3,
  },
];

/** Returns the steps that the scenario flags as wrong, with their causes, or else the causes of `Case.rejected`. */
function flawLines({ before, flaws, rejected }: Case): Found[] {
  const lineOf = new Map(before.map((line) => [line.sentence, line]));
  const causesOf = (line: Line | undefined): Line[] =>
    [...new Set(line?.sentence?.causes)].flatMap((cause) => lineOf.get(cause) ?? []);
  if (flaws.length === 0) return causesOf(rejected).slice(0, CAUSES_MAX.rejected);
  const causes = flaws.flatMap((line) => causesOf(line).slice(0, CAUSES_MAX.flaws / flaws.length));
  return [[flaws[0], flaws[0] === rejected ? "" : FIRST_WRONG], ...flaws, ...causes];
}

/** Returns the steps with which a stall began: the last changes with what started them, and the loop's first marks. */
function stallLines(failed: Case): Found[] {
  const { progress, label, onsets } = failed.loop!;
  const [last] = progress;
  // A server's last log line may tell why it stopped, as that of a call which timed out does.
  const log = failed.before.findLast(({ sort, host }) => sort === "log" && !failed.causal.clients.has(host));
  return [[last, label], ...progress, ...(last ? triggerOf(last, failed) : []), ...onsets, log];
}

/** Returns the file operations in the folders that the violation names, and around the crashes that it depends on. */
function filesOf(failed: Case): Found[] {
  const { recording, evidence, trace, before, last, flaws, focus, isNarrated } = failed;
  const files = isNarrated ? fileLines(recording, focus.values) : before;
  const folders = (flaws[0]?.sentence ?? evidence).about?.filter((name) => name.endsWith("/")) ?? [];
  const untilFlaw = trace.slice(0, Math.ceil(flaws[0]?.at ?? focus.until));
  return [
    ...folderLines(untilFlaw, flaws[0]?.host ?? last?.host, folders, files),
    ...crashLines(files, failed, focus, isNarrated),
  ];
}

/** Returns the delivery or timer that started the event of `line`. `at` is the line's record, if that is known. */
function triggerOf(line: Line, { trace, traffic, causal }: Case, at: number | null = null): Line[] {
  const record = at ?? trace.findIndex(({ event }) => event === line.event);
  return record < 0 ? [] : startOf(record, traffic, causal);
}

/** For a violation of `host.agree`, returns the first call with the disputed key, and what started that call's event. */
function disputedLines(failed: Case): Found[] {
  const { recording, last } = failed;
  const key = last?.action === "property.violated" && Object(last.data.details).about;
  return (key ? agreedLines(recording, key) : []).flatMap((line) => [line, ...triggerOf(line, failed)]);
}

/**
 * Returns the operations that the violation's heading names or lists, labelled with their numbers in the heading. A
 * call that made a value of the violation also has its request to a host that gave the wrong result. If it was
 * retried, and stored more than once, it also has those records.
 */
function namedCalls({ recording, heading, evidence: own, all, before, end, violation, focus, causal }: Case): Found[] {
  const evidence = heading ?? own;
  const numbers = [...(evidence.lines[0]?.matchAll(/\b(?:transaction|entry) (\d+)/g) ?? [])];
  const named = evidence.named?.calls ?? [];
  const entries = [...shownProof(evidence).map(({ call }) => call), ...named];
  const responders = end === null ? [] : nodeRecordsBefore(causal, end).map((at) => causal.trace[at]!.host);
  if (entries.length === 0 && numbers.length === 0) return [];
  const { calls, callOf } = linksOf(recording.outcome, all);
  return calls.flatMap((call): Found[] => {
    const [mark] =
      numbers.find(([, number]) => evidence.proof.length > 0 && call.entries.includes(Number(number))) ?? [];
    const isNamed = named.includes(call.entries[0]!);
    if (mark === undefined && !entries.includes(call.entries[0]!)) return [];
    const words = call.input.flat().filter((each) => typeof each === "string" || typeof each === "number");
    const requests = before.filter(
      ({ at, host, message, data }) =>
        message &&
        host === call.host &&
        at > call.from &&
        at < call.to &&
        words.every((word) => hasName(data, `${word}`)),
    );
    const isSource = isNamed && !evidence.named?.isLost && call.to !== end && words.length > 0;
    const request = requests.findLast(({ peers }) => peers.some((peer) => responders.includes(peer))) ?? requests[0];
    // The heading already says how a call ended after the violation.
    const isShown = call.to <= focus.until || mark !== undefined || (isNamed && !request);
    const line = all.find(({ at, sort }) => isShown && at === call.to && sort === "operation");
    const stores = requests.length > 1 ? all.filter((each) => each.sort === "stored" && callOf(each) === call) : [];
    const repeated = stores.length > 1 ? [stores[0], stores.at(-1)] : [];
    return [isSource ? request : undefined, ...repeated, [line?.at === end ? (violation ?? line) : line, mark ?? ""]];
  });
}
