/**
 * Checks calls that a store refused or treated as no-ops. Such a call makes no update, so no read can reveal a wrong
 * refusal. For example, a remove of a present member must take effect, and a move that creates no cycle must not be
 * refused. The expected decision follows from the updates that the replica held.
 */
import { covers } from "./contents.ts";
import type { CrdtSpec, DeclinedRecord, UpdateIndex } from "./record.ts";

/** The error code of an operation-based replica that lacks an update on which a call depends. */
const MISSING = "missing-dots";

/**
 * Describes why the store should not have declined the call. Returns null if declining was correct, or if the replica's
 * updates are not all known or not causally closed.
 */
export function judgeDeclined(declined: DeclinedRecord, index: UpdateIndex, spec: CrdtSpec): string | null {
  const { saw, observed, error } = declined;
  if (error === MISSING && observed !== undefined)
    return covers(saw, observed) ? describeDeclined(declined, "held every update that the call depends on") : null;
  const held = index.within(saw);
  const spoken = index.within(observed ?? saw);
  if (held.unknown > 0 || spoken.unknown > 0 || !index.isClosed(saw)) return null;
  const wrong =
    spec.judgeDeclined === undefined
      ? `has a type in which every call must make an update`
      : spec.judgeDeclined(declined, { updates: held.known, spoken: spoken.known });
  return wrong === null ? null : describeDeclined(declined, wrong);
}

function describeDeclined({ replica, call, error }: DeclinedRecord, wrong: string): string {
  const what = [call.f, call.key, call.value === null ? null : JSON.stringify(call.value)].filter(
    (part) => part !== null,
  );
  const how = error === null ? "made no update for" : `refused (${error})`;
  return `${replica} ${how} ${what.join(" ")}, though it ${wrong}.`;
}
