/** Lines with the same contents, as one line. */
import { groupedBy } from "../state/habits.ts";
import { involves, type Line, shapeOf } from "./line.ts";

/** Hosts that do the same within this time share a line. */
const TOGETHER_US = 20_000;
const ECHOED: readonly Line["sort"][] = ["message", "receipt", "stored", "sentence", "observation", "machine"];
/** These only tell one message from the next: its own id or that of its request, a time, or a random number. */
const SERIAL = /\b(?:id|msg_id|in_reply_to)\\?":\s*\\?"?[\w.-]+|[\d.]{10,}/g;

function contentsOf({ data, sort, shape, message, isUnsynced, source }: Line): string {
  // The line of a late message has the time of its arrival.
  const fate = message?.fates.includes("late") ? message.deliveries.map(({ at }) => at) : message?.fates;
  // A message is often sent again from another line. A write from another line may be a second effect.
  return `${shape} ${sort === "message" ? data.replace(SERIAL, "") : `${data} ${source}`} ${fate} ${isUnsynced}`;
}

/** Replicas that do the same at about the same time share the line of the first. */
export function withEchoes(lines: readonly Line[], isApart: (line: Line) => boolean): Line[] {
  const firsts = new Map<string, Line & { echoes: Line[] }>();
  return lines.flatMap((line) => {
    if (isApart(line) || line.message?.isRequest || !ECHOED.includes(line.sort)) return line;
    const key = `${line.peers} ${contentsOf(line)}`;
    const first = firsts.get(key);
    if (
      !first ||
      line.timeUs - first.timeUs > TOGETHER_US ||
      [first, ...first.echoes].some(({ host }) => host === line.host)
    )
      return firsts.set(key, { ...line, echoes: [] }).get(key)!;
    first.echoes.push(line);
    return [];
  });
}

/**
 * A line stands for those that repeat it, until its hosts lose something or one of the `faults` begins or ends. Another
 * change in between also ends the repeats of a change. With `isRoutine`, the same shape is enough for a repeat.
 */
export function withRepeats(
  lines: readonly Line[],
  faults: readonly number[],
  isApart: (line: Line) => boolean,
  isRoutine = false,
): Line[] {
  const losses = lines.filter(({ loses }) => loses !== undefined);
  const open = new Map<string, { readonly contents: string; readonly first: Line & { repeats: Line[] } }>();
  return lines.flatMap((line) => {
    const { host, peers, shape, sort, echoes = [] } = line;
    const changed = isRoutine ? undefined : sort === "sentence" ? host : line.changes;
    const key = changed ?? `${host} ${peers} ${shape}`;
    const contents = isRoutine ? "" : `${host} ${peers} ${echoes.map((each) => each.host)} ${contentsOf(line)}`;
    const before = open.get(key);
    open.delete(key);
    if (isApart(line)) return line;
    const isBetween = (at: number): boolean => at > before!.first.at && at <= line.at;
    const isRepeat =
      before?.contents === contents &&
      !faults.some(isBetween) &&
      !losses.some((each) => isBetween(each.at) && involves(line, each.host));
    open.set(key, isRepeat ? before : { contents, first: { ...line, repeats: [] } });
    if (isRepeat) before.first.repeats.push(line);
    return isRepeat ? [] : open.get(key)!.first;
  });
}

/** Required lines are never cut. While there are more than `max`, the largest group of one shape keeps two lines. */
export function folded(lines: readonly Line[], max: number, markOf: (line: Line) => string): Line[] {
  const joined = withEchoes(lines, ({ sort }) => sort !== "machine");
  const keyOf = (line: Line): string => {
    const { host, peers, echoes, message, shape } = line;
    // Messages that arrived are alike, however late or often they did.
    const kind = message && !message.isRequest && !message.fates.includes("lost") ? message.shape : shape;
    return `${host} ${[...new Set(peers)]} ${echoes?.map((each) => each.host)} ${kind} ${shapeOf(markOf(line))}`;
  };
  const groups = [...groupedBy(joined, keyOf).values()];
  let count = joined.length;
  return groups
    .sort((x, y) => y.length - x.length)
    .flatMap((group) => {
      const isRepeated = group.length > 2 && group[0]!.message && new Set(group.map(contentsOf)).size === 1;
      if (!isRepeated && (count <= max || group.length <= 2)) return group;
      // The last of a series is the nearest to the violation.
      const end = isRepeated ? group.length : group.length - 1;
      count -= end - 1;
      return [{ ...group[0]!, repeats: group.slice(1, end) }, ...group.slice(end)];
    });
}

/** A line with all those that it stands for. */
export function membersOf(line: Line): Line[] {
  return [line, ...(line.repeats ?? [])].flatMap((each) => [each, ...(each.echoes ?? [])]);
}
