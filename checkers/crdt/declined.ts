/**
 * Whether stores declined calls rightly. A store that does nothing and says so breaks no promise about updates, so no
 * read shows it: a remove of what is there must be made, and a move that makes no cycle may not be refused. The
 * decision follows from what was held.
 */
import { covers } from "./contents.ts";
import type { CrdtSpec, DeclinedRecord, UpdateIndex } from "./record.ts";

/** What an operation replica answers when it lacks something that a call speaks about. */
const MISSING = "missing-dots";

/**
 * Describes why the store should not have declined the call. Null if it was right, or its contents are not fully known.
 */
export function judgeDeclined(declined: DeclinedRecord, index: UpdateIndex, spec: CrdtSpec): string | null {
  const { saw, observed, error } = declined;
  if (error === MISSING && observed !== undefined)
    return covers(saw, observed) ? tell(declined, "held every update that the call depends on") : null;
  const held = index.within(saw);
  const spoken = index.within(observed ?? saw);
  if (held.unknown > 0 || spoken.unknown > 0 || !index.isClosed(saw)) return null;
  const wrong =
    spec.judgeDeclined === undefined
      ? `has a type in which every call must make an update`
      : spec.judgeDeclined(declined, { updates: held.known, spoken: spoken.known });
  return wrong === null ? null : tell(declined, wrong);
}

function tell({ replica, call, error }: DeclinedRecord, wrong: string): string {
  const what = [call.f, call.key, call.value === null ? null : JSON.stringify(call.value)].filter(
    (part) => part !== null,
  );
  const how = error === null ? "made no update for" : `refused (${error})`;
  return `${replica} ${how} ${what.join(" ")}, though it ${wrong}.`;
}
