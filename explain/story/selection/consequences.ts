/** Finds one message of each type that a needed fault or action caused. */
import { recordsOf } from "../../../sim/trace-records.ts";
import { recordsBefore } from "../../trace/causes.ts";
import { UNNAMED_CALL } from "../../trace/rpc-calls.ts";
import { relevanceOf } from "../focus/relevance.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import type { Line } from "../lines/line.ts";
import { withEchoes } from "../lines/merge.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Case } from "./rules.ts";

/** Maximum number of types shown for all faults together. The rarest types of the run are preferred. */
const TYPES_MAX = 10;
/** Number of messages after a fault that are examined, to bound the running time. */
const MESSAGES_MAX = 2000;

const typeOf = ({ message }: Line): string => message!.type;

/** Returns the messages of the needed `faults`, each with its copies from other hosts. Types that `required` has are omitted. */
export function consequencesOf(faults: readonly FaultLine[], failed: Case, required: readonly Line[]): Line[] {
  const { before, focus } = failed;
  const messages = before.filter(({ message }) => message !== undefined);
  const types = groupedBy(messages, typeOf);
  const { isNamed, isOfOtherKey } = relevanceOf(before, focus);
  const rankOf = (line: Line): number => (isNamed(line) ? 0 : isOfOtherKey(line) ? 2 : 1);
  const shown = new Set(required);
  const found: Line[][] = [];
  for (const fault of faults.filter(({ isNeeded }) => isNeeded))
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
 * Returns the messages that a fault lost, and those that descend from an action or from the restart after a crash. A
 * reaction to a timeout has no such chain of causes, so a type that the run had not sent before also counts if a timer
 * sent it while the fault lasted. What a client's call caused does not count.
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
