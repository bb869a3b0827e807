/** Formats the progress and the result of shrinking a failure. */
import type { InputSize, ShrinkRecord } from "../../campaign/failures/repro.ts";
import type { FailureKind } from "../../campaign/failures/kinds.ts";
import type { ShrinkProgress } from "../../campaign/shrink/shrink.ts";
import { counted } from "./style.ts";

/** Returns the lines that give the run's size before and after shrinking. */
export function shrunkLines({ before, after, attempts, isComplete }: ShrinkRecord): readonly string[] {
  const more = isComplete ? "" : "; stopped at a limit, so it may shrink further";
  return [
    `shrunk from ${describeSize(before)}`,
    `       to ${describeSize(after)} in ${counted(attempts, "attempt")}${more}`,
  ];
}

/** Returns the progress line for shrinking. In a campaign, `kind` is the kind of failure that is being shrunk. */
export function shrinkingText({ attempts, size }: ShrinkProgress, kind?: FailureKind): string {
  const what = kind === undefined ? "" : ` ${kind.first.scenario}`;
  return `shrinking${what}: ${describeParts(size)} after ${counted(attempts, "attempt")}`;
}

/** Describes the size of a run's input, such as "1 fault, 2 message faults, 3 operations". */
function describeParts({ faults, messages, operations, closingCalls }: InputSize): string {
  return [
    ...(faults === 0 && messages !== undefined ? [] : [counted(faults, "fault")]),
    ...(messages === undefined ? [] : [counted(messages, "message fault")]),
    counted(operations, "operation"),
    ...(closingCalls === undefined ? [] : [counted(closingCalls, "closing call")]),
  ].join(", ");
}

function describeSize(size: InputSize): string {
  const { clients, nodes, chaosUs } = size;
  return `${describeParts(size)}, ${counted(clients, "client")}, ${counted(nodes, "node")}, chaos phase ${(chaosUs / 1e6).toFixed(2)} s`;
}
