/**
 * Formats the output of `seedbed explain`: the violated property with its proof, followed by the steps that led to the
 * violation.
 */
import type { Explanation, StoryLine } from "../../explain/reruns/explain.ts";
import type { Operation } from "../../checkers/history.ts";
import { readable } from "../../checkers/marked-values.ts";
import { brief } from "../../explain/story/lines/brief.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import { BY_DEFAULT } from "../../run/fitted/added-faults.ts";
import { LOST_CHANGE_NOTE } from "../../run/power-loss/lost-changes.ts";
import type { RunOutcome } from "../../run/result.ts";
import { type ClientNames, clientsOf, withClientNames } from "../../run/clients/client-names.ts";
import { noResultText, noteLines, describeOperation, timesText } from "./failure.ts";
import { invariantIn } from "../../explain/story/focus/compared.ts";
import { failedIn, shownProof } from "../../explain/story/focus/violation.ts";
import { cut, ms } from "../../explain/story/lines/words.ts";
import { FIRST_WRONG } from "../../explain/story/selection/rules.ts";
import { wrapped } from "./style.ts";

const WIDTH_MAX = 100;
const LINES_OF_ONE_MAX = 6;
const TIME_WIDTH = 14;

/** The headings that are printed above the parts of an explanation. */
export const HEADINGS: { readonly [part in StoryLine["part"]]?: string } = {
  step: "Steps that led to it:",
  loop: "Steps that repeat until the end:",
  end: "At the end of the run:",
};

/** Returns the lines that `seedbed explain` prints. `outcome` is the run that is explained. */
export function explanationLines({ story = [] }: Pick<Explanation, "story">, outcome: RunOutcome): readonly string[] {
  const { name, evidence } = failedIn(outcome);
  const eventWidth = `#${outcome.result.events}`.length;
  const clients = clientsOf(outcome.trace);
  // Print the evidence's remaining lines if they list the values that an invariant read, or if the first sentence ends
  // with a colon and so introduces them.
  const hasDetails = invariantIn(evidence) || sentenceOf(evidence).endsWith(":");
  // Omit the run's notes on its faults, which rest on no rerun. The story says which faults the failure needs.
  const notes = noteLines(outcome.result).filter(
    (line) => !line.startsWith(LOST_CHANGE_NOTE) && !line.includes(` ${BY_DEFAULT}`),
  );
  return [
    ...paragraph("", withClientNames(`${name} fails: ${sentenceOf(evidence)}`, clients)),
    ...(evidence.differences ?? []).flatMap(({ text }) => wrapped("  ", text, WIDTH_MAX, "    ")),
    ...(hasDetails ? evidence.lines.slice(1) : []).flatMap((line) => paragraph("  ", line)),
    ...shownProof(evidence).flatMap((each) => operationParagraph(each, clients, evidence.named?.values ?? [])),
    ...notes.flatMap((line) => paragraph("", line)),
    ...story.flatMap((line, i) => {
      const heading = line.part === story[i - 1]?.part ? undefined : HEADINGS[line.part];
      return [...(heading === undefined ? [] : [heading]), ...printed(line, story, eventWidth)];
    }),
  ];
}

/**
 * Formats one operation of a proof. An operation too long for one line is wrapped, and its lists are abbreviated but
 * keep their ends.
 */
function operationParagraph(operation: Operation, clients: ClientNames, values: readonly string[]): readonly string[] {
  const line = `  ${withClientNames(describeOperation(operation), clients)}`;
  if (line.length <= WIDTH_MAX) return [line];
  const { process, f, key, input, output, isPending } = operation;
  const textOf = (value: unknown): string => brief(readable(value)!, WIDTH_MAX + WIDTH_MAX / 2, values);
  // Omit the input of a completed transaction, because its result repeats the same steps.
  const isRepeated = f === "txn" && !isPending;
  const what = [
    f,
    key,
    input !== null && !isRepeated && textOf(input),
    isPending ? noResultText(operation) : `-> ${textOf(output)}`,
  ];
  const when = timesText(operation);
  return paragraph("  ", withClientNames(`process ${process} ${what.filter(Boolean).join(" ")}, ${when}`, clients));
}

/**
 * Returns the last line of an explanation, which suggests a debugger command. `replay` is the command that runs the
 * failure again.
 */
export function debugLine({ story = [] }: Explanation, replay: string, evidence?: Evidence): string {
  const steps = story.flatMap(({ part, step }) => (part === "loop" ? [] : (step ?? [])));
  // If no step is marked as the violation, fall back to a step at a time that the violation's message mentions. That
  // time may be rounded to milliseconds.
  const named = [...(evidence?.lines[0] ?? "").matchAll(/\bat ([\d.]+) ms/g)].map(([, at]) => Number(at) * 1000);
  const own = steps.filter(({ mark }) => mark !== "fault");
  const last =
    own.findLast(({ timeUs }) => timeUs === evidence?.timeUs) ??
    own.findLast(({ timeUs }) => named.some((us) => Math.abs(us - timeUs) <= 500));
  // `--break-at violation` cannot find a violation that is known only by its time, so use the event's number in that
  // case.
  const isTimed = evidence?.timeUs !== undefined && evidence.designRule === undefined;
  const marked = steps.find(({ mark }) => mark.includes("violation"));
  const violation = marked && (isTimed ? marked.event : "violation");
  const event = steps.find(({ mark }) => mark === FIRST_WRONG)?.event ?? violation ?? last?.event;
  return `Debug: ${replay} ${event === undefined ? "--inspect" : `--break-at ${event}`}`;
}

function printed({ part, text, step }: StoryLine, story: readonly StoryLine[], eventWidth: number): string[] {
  if (step === null) return [...paragraph(part === "end" ? "  " : "", text)];
  const lead = `${ms(step.timeUs).padStart(TIME_WIDTH)}  ${`#${step.event}`.padEnd(eventWidth)}  `;
  const indent = " ".repeat(lead.length + 2);
  const lines = paragraph(lead, text);
  // If an earlier step has the same call stack, refer to that step instead of repeating the stack.
  const first = step.calls && story.find((line) => `${line.step?.calls}` === `${step.calls}`)?.step;
  const same = first === step ? undefined : first;
  const verb = step.isSent === true ? "sent" : "called";
  const calls = step.calls === undefined || same ? [] : paragraph(indent, `${verb} from ${step.calls.join(" < ")}`);
  const previous = story[story.findIndex((line) => line.step === step) - 1]?.step;
  const tail = [
    same && `${verb} like #${same.event}`,
    step.source && step.source !== previous?.source && `at ${step.source}`,
    step.mark && `<- ${step.mark}`,
  ]
    .filter(Boolean)
    .join("  ");
  if (tail === "") return [...lines, ...calls];
  const marked = `${lines.at(-1)}  ${tail}`;
  return [...(marked.length <= WIDTH_MAX ? lines.with(-1, marked) : [...lines, indent + tail]), ...calls];
}

/**
 * Returns the evidence as one sentence: its first line and, for an uncaught error, the line just before the stack
 * trace.
 */
function sentenceOf({ lines }: Evidence): string {
  const frame = lines.findIndex((line) => /^\s*at /.test(line));
  return [lines[0], ...(frame > 1 ? [lines[frame - 1]] : [])].join(" ");
}

/**
 * Wraps `text` after the prefix `lead`, and truncates it to a few lines. Continuation lines are indented two columns
 * further than the text's start.
 */
function paragraph(lead: string, text: string): readonly string[] {
  // Add spaces after the commas of a word that is too long for one line, so that it can be wrapped there.
  const spaced = (word: string): string =>
    lead.length + 2 + word.length > WIDTH_MAX ? word.replaceAll(",", ", ") : word;
  const lines = wrapped(
    lead,
    text.replace(/\S+/g, spaced).replace(/\s+/g, " "),
    WIDTH_MAX,
    " ".repeat(lead.length + 2),
  );
  const last = lines.slice(LINES_OF_ONE_MAX - 1).map((line, i) => (i === 0 ? line : line.trim()));
  return [...lines.slice(0, LINES_OF_ONE_MAX - 1), ...(last.length === 0 ? [] : [last.join(" ")])].map((line) =>
    cut(line, WIDTH_MAX),
  );
}
