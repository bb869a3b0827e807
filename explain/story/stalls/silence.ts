/**
 * Describes the final situation of programs that report no state, in a run that failed because something never
 * happened.
 */
import type { Recording } from "../../reruns/recording.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import type { Focus } from "../focus/focus.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Line } from "../lines/line.ts";
import { withRepeats } from "../lines/merge.ts";
import { messageLines } from "../lines/message-lines.ts";
import { stuckLines } from "./stuck.ts";

const END_LINES_MAX = 6;
const HEADS_MAX = 3;

/**
 * Returns lines that say what each host is waiting for, and what it has not sent since the fault.
 */
export function silenceLines(
  recording: Recording,
  lines: readonly Line[],
  shown: readonly Line[],
  { hosts, until }: Focus,
  faults: readonly FaultLine[],
): string[] {
  const { trace } = recording.outcome;
  if (until < trace.length) return [];
  const routines = withRepeats(
    lines,
    faults.flatMap(({ places }) => places),
    () => false,
    true,
  );
  const messages = routines.filter(({ sort }) => sort === "message");
  const isReset = ({ loses }: Line): boolean => loses !== undefined;
  // The reference point is the last needed fault or, if there is none, the first loss of state.
  const turn = faults.findLast(({ isNeeded }) => isNeeded)?.line ?? shown.find(isReset);
  const name = turn === undefined || (turn.sort === "fault" && faults.length === 1) ? "the fault" : `#${turn.event}`;
  const resets = lines.filter((line) => isReset(line) && line.at >= (turn?.at ?? 0));
  // True if a message should have been resent: it was lost, or its receiver may have forgotten it. Binary messages are
  // skipped, because they cannot be compared.
  const isDue = ({ host, peers, message, data }: Line): boolean =>
    !data.startsWith("<") &&
    (message!.fates.includes("lost") ||
      resets.some((each) =>
        each.loses === "connection" ? each.host === host && peers.includes(each.peers[0]!) : peers.includes(each.host),
      ));
  // Rebuild the message lines with the set-up of connections, which `lines` omits. A host that keeps reconnecting is
  // not silent.
  const since = messageLines(recording, { values: [], isWhole: true }).filter(({ at }) => at > (turn?.at ?? 0));
  const texts = [...groupedBy(messages, ({ host }) => host)]
    .sort(([x], [y]) => Number(hosts.has(y)) - Number(hosts.has(x)))
    .flatMap(([host, own]) => {
      const later = [...new Set(since.flatMap((each) => (each.host === host ? (each.message?.shape ?? []) : [])))];
      const ceased = own
        .filter((each) => isDue(each) && !later.some((shape) => isLike(shape, each.message!.shape)))
        .sort((x, y) => lastOf(x).at - lastOf(y).at);
      const heads = [...new Map(ceased.map(({ message }) => [message!.shape, message!.head])).values()].slice(
        -HEADS_MAX,
      );
      const never = `${host} sent these before ${name}, and never after: ${heads.map((head) => head()).join("; ")}`;
      return ceased.length === 0 ? [] : [never];
    });
  return [...stuckLines(recording, hosts), ...texts.slice(0, END_LINES_MAX)];
}

function lastOf(line: Line): Line {
  return line.repeats?.at(-1) ?? line;
}

/** True if one message shape contains all the words of the other, as when a message is resent with an extra field. */
function isLike(later: string, earlier: string): boolean {
  const now = later.split(" ");
  const before = earlier.split(" ");
  const shared = before.filter((word) => now.includes(word)).length;
  return shared === before.length || (shared === now.length && 2 * shared > before.length);
}
