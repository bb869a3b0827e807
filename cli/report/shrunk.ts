/** What a shrinker left, and why it left nothing. */
import type { InputSize, ShrinkRecord } from "../../campaign/failures/repro.ts";
import type { FailureKind } from "../../campaign/failures/kinds.ts";
import type { ShrinkProgress } from "../../campaign/shrink/shrink.ts";
import { counted } from "./style.ts";

/** How much was taken away. */
export function shrunkLines({ before, after, attempts, isComplete }: ShrinkRecord): readonly string[] {
  const more = isComplete ? "" : "; stopped at a limit, so it may shrink further";
  return [
    `shrunk from ${describeSize(before)}`,
    `       to ${describeSize(after)} in ${counted(attempts, "attempt")}${more}`,
  ];
}

/** `kind`: in a campaign, the failure that is being shrunk. */
export function shrinkingText({ attempts, size }: ShrinkProgress, kind?: FailureKind): string {
  const what = kind === undefined ? "" : ` ${kind.first.scenario}`;
  return `shrinking${what}: ${describeParts(size)} after ${counted(attempts, "attempt")}`;
}

/** "1 fault, 2 message faults, 3 operations" */
function describeParts({ faults, messages, operations }: InputSize): string {
  return [
    ...(faults === 0 && messages !== undefined ? [] : [counted(faults, "fault")]),
    ...(messages === undefined ? [] : [counted(messages, "message fault")]),
    counted(operations, "operation"),
  ].join(", ");
}

function describeSize(size: InputSize): string {
  const { clients, nodes, chaosUs } = size;
  return `${describeParts(size)}, ${counted(clients, "client")}, ${counted(nodes, "node")}, ${(chaosUs / 1e6).toFixed(2)} s`;
}
