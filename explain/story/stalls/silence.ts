/** Where programs that report no state stand at the end of a run in which something failed to happen. */
import type { Recording } from "../../reruns/recording.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import type { Focus } from "../focus/focus.ts";
import { groupedBy } from "../state/habits.ts";
import { hasName, type Line } from "../lines/line.ts";
import { withRepeats } from "../lines/merge.ts";
import { stuckLines } from "./stuck.ts";
import { ms } from "../lines/words.ts";

const END_LINES_MAX = 6;
const HEADS_MAX = 3;

/** What each host waits for, what it goes on sending, and what it has not sent since the fault. */
export function silenceLines(
  recording: Recording,
  lines: readonly Line[],
  shown: readonly Line[],
  { hosts, missing, until }: Focus,
  faults: readonly FaultLine[],
): string[] {
  const { trace } = recording.outcome;
  if (until < trace.length) return [];
  const endUs = trace.at(-1)!.timeUs;
  const routines = withRepeats(
    lines,
    faults.flatMap(({ places }) => places),
    () => false,
    true,
  );
  const messages = routines.filter(({ sort }) => sort === "message");
  const isReset = ({ loses }: Line): boolean => loses !== undefined;
  // If no single fault is needed, the first loss of state stands for one.
  const turn = faults.findLast(({ isNeeded }) => isNeeded)?.line ?? shown.find(isReset);
  const name = turn === undefined || turn.sort === "fault" ? "the fault" : `#${turn.event}`;
  const resets = lines.filter((line) => isReset(line) && line.at >= (turn?.at ?? 0));
  // Only a message that was lost, or whose receiver may have forgotten it, needs repeating. Bytes cannot be compared.
  const isDue = ({ host, peers, message, data }: Line): boolean =>
    !data.startsWith("<") &&
    (message!.fates.includes("lost") ||
      resets.some((each) =>
        each.loses === "connection" ? each.host === host && peers.includes(each.peers[0]!) : peers.includes(each.host),
      ));
  const texts = [...groupedBy(messages, ({ host }) => host)]
    .sort(([x], [y]) => Number(hosts.has(y)) - Number(hosts.has(x)))
    .flatMap(([host, own]) => {
      const later = [...new Set(own.flatMap((each) => (lastOf(each).at > (turn?.at ?? 0) ? each.message!.shape : [])))];
      const ceased = own
        .filter((each) => isDue(each) && !later.some((shape) => isLike(shape, each.message!.shape)))
        .sort((x, y) => lastOf(x).at - lastOf(y).at);
      const heads = [...new Map(ceased.map(({ message }) => [message!.shape, message!.head])).values()].slice(
        -HEADS_MAX,
      );
      const never = `${host} sent these before ${name}, and never after: ${heads.map((head) => head()).join("; ")}`;
      return [...routineTexts(own, shown, endUs), ...(ceased.length === 0 ? [] : [never])];
    });
  const unnamed = missing
    .flatMap((host) => lines.findLast((line) => line.message && line.host === host && hasName(line.data, host)) ?? [])
    .filter(({ timeUs }) => timeUs < endUs / 2)
    .map(
      ({ host, timeUs, event }) =>
        `${host} last names itself in a message at ${ms(timeUs)} (#${event}), and never again`,
    );
  return [...stuckLines(recording, hosts), ...unnamed, ...texts.slice(0, END_LINES_MAX)];
}

/** What a host repeats until the end, or else that it has fallen silent. */
function routineTexts(own: readonly Line[], shown: readonly Line[], endUs: number): string[] {
  const endless = own.filter(
    (each) => each.repeats!.length > 1 && endUs - lastOf(each).timeUs < (lastOf(each).timeUs - each.timeUs) / 2,
  );
  const last = own.map(lastOf).reduce((x, y) => (y.at >= x.at ? y : x));
  if (endless.length === 0 && last.timeUs < endUs / 2)
    return [`${last.host} sends no new message after ${ms(last.timeUs)}, and its last was ${last.message!.head()}`];
  return endless
    .filter((each) => !shown.some((line) => lastOf(line).at === lastOf(each).at))
    .slice(-2)
    .map((each) => `${lastOf(each).words()} (${each.repeats!.length + 1} of this kind since ${ms(each.timeUs)})`);
}

function lastOf(line: Line): Line {
  return line.repeats?.at(-1) ?? line;
}

/** One shape has all the words of the other, as when a message is sent again with a further field. */
function isLike(later: string, earlier: string): boolean {
  const now = later.split(" ");
  const before = earlier.split(" ");
  const shared = before.filter((word) => now.includes(word)).length;
  return shared === before.length || (shared === now.length && 2 * shared > before.length);
}
