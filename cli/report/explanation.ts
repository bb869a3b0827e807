/**
 * Why a run failed, in at most 15 lines of 80 columns: what is violated and by which operations, the faults that it
 * needs, what led to it, and the moment that decided it.
 */
import type { Explanation } from "../../campaign/explain/explain.ts";
import { type FaultPart, isClearlyLess } from "../../campaign/explain/faults.ts";
import type { Share } from "../../campaign/explain/futures.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import type { RunOutcome } from "../../run/result.ts";
import { isFate } from "../../sim/fates.ts";
import { operationLines } from "./failure.ts";
import { describeFates } from "./fates.ts";
import { storyOf, wrongRecord } from "./story.ts";
import { counted } from "./style.ts";

const LINES_MAX = 15;
const WIDTH_MAX = 80;
const SENTENCE_LINES_MAX = 3;
const OPERATIONS_MAX = 3;

export type CauseLine = {
  readonly text: string;
  /** Where a step of what led to the failure is in the trace; null for lines about the run as a whole. */
  readonly step: Step | null;
};

type Step = {
  readonly event: number;
  readonly timeUs: number;
  /** "turning point", "violation", both, or nothing. */
  readonly mark: string;
};

/** `outcome`: the run that is explained, with its trace. */
export function explanationLines(explanation: Explanation, outcome: RunOutcome): readonly string[] {
  const failed = failedIn(outcome);
  const evidence = explanation.wrong?.evidence ?? failed.evidence;
  const head = [
    ...wrapped(`${failed.name} fails: ${sentenceOf(evidence)}`),
    ...operationLines(evidence.proof, OPERATIONS_MAX).map((line) => cut(line, WIDTH_MAX)),
  ];
  return [...head, ...causeLines(explanation, outcome, LINES_MAX - head.length).map(printed)];
}

/** Without what is violated: the faults, what led to the failure, and when it was decided. */
export function causeLines(
  explanation: Explanation,
  outcome: RunOutcome,
  linesMax: number = LINES_MAX,
): readonly CauseLine[] {
  const whole = (text: string): CauseLine => ({ text, step: null });
  const faults = [...faultLines(explanation), ...messageLines(explanation, outcome)].map(whole);
  const steps = stepLines(explanation, outcome, linesMax - faults.length - 1);
  return [...faults, ...steps, whole(decisionLine(explanation))];
}

function stepLines(explanation: Explanation, outcome: RunOutcome, linesMax: number): readonly CauseLine[] {
  const { trace } = outcome;
  const { decision, wrong } = explanation;
  const story = storyOf(outcome, explanation, linesMax);
  const wrongAt = wrong === null ? null : wrongRecord(outcome, wrong);
  const decisive = story.findLast(({ at }) => trace[at]!.event === decision?.event);
  return story.map((line) => {
    const marks = [...(line === decisive ? ["turning point"] : []), ...(line.at === wrongAt ? ["violation"] : [])];
    const { event, timeUs } = trace[line.at]!;
    return { text: line.text, step: { event, timeUs, mark: marks.join(", ") } };
  });
}

function printed({ text, step }: CauseLine): string {
  if (step === null) return text;
  const mark = step.mark === "" ? "" : `  <- ${step.mark}`;
  return `${cut(`  ${ms(step.timeUs).padStart(12)}  ${text}`, WIDTH_MAX - mark.length)}${mark}`;
}

/** The first property that failed. */
function failedIn({ verdicts }: RunOutcome): { readonly name: string; readonly evidence: Evidence } {
  for (const { name, verdict } of verdicts) if (verdict.kind === "invalid") return { name, evidence: verdict.evidence };
  throw new RangeError("only a run that failed can be explained");
}

/** The first line says it, but for an uncaught error: that stands in front of its stack. */
function sentenceOf({ lines }: Evidence): string {
  const frame = lines.findIndex((line) => /^\s*at /.test(line));
  return [lines[0], ...(frame > 1 ? [lines[frame - 1]] : [])].join(" ");
}

/** What the failure needs, in one sentence. */
function faultLines({ faults, redundant, messages }: Explanation): readonly string[] {
  const [first] = faults;
  if (first === undefined) return messages === undefined ? ["needs no fault"] : [];
  const all = `${rerunsOf(first.with)} fail`;
  if (redundant !== null) {
    const kinds = kindsOf(redundant.faults.map((index) => faults[index]!));
    const isEnough = redundant.alone.every(({ failed }) => failed * 2 >= first.with.failed);
    const what = isEnough ? `any one of ${kinds}` : `more than one of ${kinds}`;
    return wrapped(`needs ${what}: ${all} with all of them, ${redundant.without.failed} with none`);
  }
  const needed = faults.filter(({ isNeeded }) => isNeeded);
  if (needed.length === 0)
    return wrapped(
      `needs none of ${counted(faults.length, "fault")}: ${all} with them, ${first.without.failed} without`,
    );
  const most = Math.max(...needed.map(({ without }) => without.failed));
  const share = needed.length === faults.length ? "" : `${needed.length} of ${faults.length} faults, `;
  const without =
    needed.length === 1
      ? `with it, ${most} without`
      : `with all, ${most === 0 ? "none" : `at most ${most}`} without any one`;
  return wrapped(`needs ${share}${kindsOf(needed)}: ${all} ${without}`);
}

function messageLines({ messages }: Explanation, { result }: RunOutcome): readonly string[] {
  if (messages === undefined) return [];
  const verb = isClearlyLess(messages.without, messages.with) ? "needs" : "has";
  const shares = `${rerunsOf(messages.with)} fail with ${result.input.choices.filter(isFate).length === 1 ? "it" : "them"}, ${messages.without.failed} without`;
  return wrapped(`${verb} ${describeFates(result.input.choices)}: ${shares}`);
}

/** When it was decided, in one line. */
function decisionLine({ decision, whole }: Explanation): string {
  if (decision === null) {
    const isLikely = whole.failed * 2 > whole.of;
    return isLikely
      ? `no turning point: ${rerunsOf(whole)} fail from the start`
      : "no turning point: no single event made the failure likely";
  }
  const { before, after, event, timeUs } = decision;
  return `turning point at ${ms(timeUs)} (event ${event}): ${after.failed} of ${after.of} reruns fail, up from ${before.failed}`;
}

function rerunsOf({ failed, of }: Share): string {
  return `${failed} of ${of} randomized reruns`;
}

/** "partition, kill (2x) and pause" */
function kindsOf(faults: readonly FaultPart[]): string {
  const kinds = faults.map(({ kind }) => kind);
  const words = [...new Set(kinds)].map((kind) => {
    const count = kinds.filter((other) => other === kind).length;
    return count === 1 ? kind : `${kind} (${count}x)`;
  });
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
}

function ms(us: number): string {
  return `${(us / 1000).toFixed(3)} ms`;
}

/** On as few lines as it needs, and no more than three. */
function wrapped(sentence: string): readonly string[] {
  const lines = [""];
  for (const word of sentence.split(" ")) {
    const line = lines.at(-1)! === "" ? word : `${lines.at(-1)} ${word}`;
    if (line.length <= WIDTH_MAX || line === word) lines[lines.length - 1] = line;
    else if (lines.length < SENTENCE_LINES_MAX) lines.push(`  ${word}`);
    else {
      lines[lines.length - 1] = `${lines.at(-1)!.slice(0, WIDTH_MAX - 2)} …`;
      break;
    }
  }
  return lines.map((line) => cut(line, WIDTH_MAX));
}

function cut(line: string, width: number): string {
  return line.length > width ? `${line.slice(0, width - 1)}…` : line;
}
