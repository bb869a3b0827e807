/**
 * Finds the messages that result from the faults and actions without which a failure does not occur, one of each type.
 */
import { recordsOf } from "../../../sim/trace-records.ts";
import { recordsBefore } from "../../trace/causes.ts";
import { UNNAMED_CALL } from "../../trace/rpc-calls.ts";
import { relevanceOf } from "../focus/relevance.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import type { Line } from "../lines/line.ts";
import { withEchoes } from "../lines/merge.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Case } from "./rules.ts";

/** Maximum number of message types shown for all faults together. The types that are rarest in the run are preferred. */
const TYPES_MAX = 10;
/** Number of messages after a fault that are examined, to bound the running time. */
const MESSAGES_MAX = 2000;

const typeOf = ({ message }: Line): string => message!.type;

/**
 * Returns the messages that resulted from the faults that the failure depends on, one of each type, together with
 * similar messages that other hosts sent at about the same time. `isOfActions` selects whether only actions or only
 * other faults are considered. A message type is omitted if a `required` line already shows it.
 */
export function consequencesOf(failed: Case, required: readonly Line[], isOfActions: boolean): Line[] {
  const { before, focus, faults } = failed;
  const messages = before.filter(({ message }) => message !== undefined);
  const types = groupedBy(messages, typeOf);
  const { isNamed, isOfOtherKey } = relevanceOf(before, focus);
  const rankOf = (line: Line): number => (isNamed(line) ? 0 : isOfOtherKey(line) ? 2 : 1);
  const shown = new Set(required);
  const found: Line[][] = [];
  for (const fault of faults.filter(({ isNeeded, isAction }) => isNeeded && isAction === isOfActions))
    for (const lines of groupedBy(causedBy(fault, messages, failed), typeOf).values()) {
      if (lines.some((line) => shown.has(line))) continue;
      const best = lines.reduce((x, y) => (rankOf(y) < rankOf(x) ? y : x));
      const [first] = withEchoes(lines.slice(lines.indexOf(best)), () => false);
      found.push([best, ...(first!.echoes ?? [])]);
      shown.add(best);
    }
  const countOf = ([line]: readonly Line[]): number => types.get(typeOf(line!))!.length;
  return found
    .sort((x, y) => countOf(x) - countOf(y))
    .slice(0, TYPES_MAX)
    .flat();
}

/**
 * Returns the messages that a fault lost, and the messages that an action or the restart after a crash caused. A
 * reaction to a timeout has no causal link to the fault, so a message also counts if its type first appeared while the
 * fault lasted. A message that a client's call caused does not count, unless the fault lost it.
 */
function causedBy({ places, isAction }: FaultLine, messages: readonly Line[], { trace, causal }: Case): Line[] {
  const [from = 0, to = from] = places;
  const strike = trace[from]!;
  if (strike.action !== "nemesis.strike") return [];
  const effects = recordsOf(trace, "nemesis.effect").filter(({ data }) => data.fault === strike.data.fault);
  const affected = new Set(effects.flatMap(({ event, cause }) => [event, cause]));
  const boots = recordsOf(trace, "host.boot").filter(({ timeUs }) => timeUs === trace[to]!.timeUs);
  const roots = new Set((isAction ? [strike] : boots).map(({ event }) => event));
  const known = new Set(messages.filter(({ at }) => at < from).map(typeOf));
  const later = messages.filter(({ at, data }) => at > from && !data.startsWith(UNNAMED_CALL)).slice(0, MESSAGES_MAX);
  return later.filter((line) => {
    if (line.message!.fates.includes("lost") && affected.has(line.event)) return true;
    const chain = recordsBefore(causal, line.at).map((at) => trace[at]!);
    if (chain.at(-1)!.action === "client.invoke") return false;
    return (line.at < to && !known.has(typeOf(line))) || chain.some(({ event }) => roots.has(event));
  });
}
