/** Merges lines of an explanation that have the same contents into one line. */
import { groupedBy } from "../state/schemas.ts";
import { involves, type Line, MESSAGE_ID, shapeOf } from "./line.ts";

/** Identical steps of different hosts within this time are merged into one line. */
const TOGETHER_US = 20_000;
const ECHOED: readonly Line["sort"][] = ["message", "receipt", "stored", "sentence", "observation", "machine"];
/**
 * Matches the fields that differ between otherwise identical messages: a message id, a request id, a time or a random
 * number.
 */
const SERIAL = new RegExp(`${MESSAGE_ID.source}|[\\d.]{10,}`, "g");

/** Returns a key that is equal for lines which differ only in their hosts, times and ids. */
export function contentsOf({ data, sort, shape, message, isUnsynced, source }: Line): string {
  // A late message's line shows its arrival time, so late messages are equal only if they arrive together.
  const fate = message?.fates.includes("late") ? message.deliveries.map(({ at }) => at) : message?.fates;
  // Ignore the source line of a message, since retries often come from another line. A write from another line may be a
  // separate effect.
  return `${shape} ${sort === "message" ? data.replace(SERIAL, "") : `${data} ${source}`} ${fate} ${isUnsynced}`;
}

/** True if the lines are file calls of two different processes on the same disk. */
function isOfNeighbour({ file, host }: Line, other: Line): boolean {
  return file !== undefined && file.disk === other.file?.disk && host !== other.host;
}

/** Returns the paths of the files that a line reads or changes. */
function pathsOf({ file }: Line): string[] {
  return file === undefined ? [] : "to" in file ? [file.path, file.to] : [file.path];
}

/**
 * Merges identical steps that several hosts take at about the same time into the first host's line, as its `echoes`.
 * Calls on one shared disk stay apart, because their order decides a race.
 */
export function withEchoes(lines: readonly Line[], isApart: (line: Line) => boolean): Line[] {
  const firsts = new Map<string, Line & { echoes: Line[] }>();
  return lines.flatMap((line) => {
    if (isApart(line) || line.message?.isRequest || !ECHOED.includes(line.sort)) return line;
    const key = `${line.peers} ${contentsOf(line)}`;
    const first = firsts.get(key);
    if (
      !first ||
      line.timeUs - first.timeUs > TOGETHER_US ||
      isOfNeighbour(line, first) ||
      [first, ...first.echoes].some(({ host }) => host === line.host)
    )
      return firsts.set(key, { ...line, echoes: [] }).get(key)!;
    first.echoes.push(line);
    return [];
  });
}

/**
 * Merges each line that repeats an earlier line into that line's `repeats`. A series of repeats ends when one of its
 * hosts loses memory, data or a connection, or when one of the `faults` begins or ends. Repeated state changes are also
 * separated by any different change. Repeated calls on a file are separated by another process's change of that file.
 * With `isRoutine`, lines count as repeats if they have the same form, even with other values.
 */
export function withRepeats(
  lines: readonly Line[],
  faults: readonly number[],
  isApart: (line: Line) => boolean,
  isRoutine = false,
): Line[] {
  const losses = lines.filter(({ loses }) => loses !== undefined);
  const open = new Map<string, { readonly contents: string; readonly first: Line & { repeats: Line[] } }>();
  const hasSharedDisk = lines.some(({ file }) => file !== undefined && file.disk !== file.host);
  return lines.flatMap((line) => {
    const { host, peers, shape, sort, echoes = [], file } = line;
    if (hasSharedDisk && !isRoutine && file !== undefined && file.verb !== "read")
      for (const [key, { first }] of open)
        if (isOfNeighbour(line, first) && pathsOf(first).some((path) => pathsOf(line).includes(path))) open.delete(key);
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
    open.set(key, isRepeat ? before : { contents, first: { ...line, repeats: [...(line.repeats ?? [])] } });
    if (isRepeat) before.first.repeats.push({ ...line, repeats: [] }, ...(line.repeats ?? []));
    return isRepeat ? [] : open.get(key)!.first;
  });
}

/**
 * Shortens a list of required lines by merging, since they may not be dropped. While there are more than `max`, the
 * largest group of similar lines is folded into two.
 */
export function folded(lines: readonly Line[], max: number, markOf: (line: Line) => string): Line[] {
  const joined = withEchoes(lines, ({ sort }) => sort !== "machine");
  const keyOf = (line: Line): string => {
    const { host, peers, echoes, message, shape } = line;
    // Group messages that arrived together, however late or how often they arrived.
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
      // Keep the last line of a series separate, unless all are identical, because it is nearest to the violation.
      const end = isRepeated ? group.length : group.length - 1;
      count -= end - 1;
      return [{ ...group[0]!, repeats: group.slice(1, end) }, ...group.slice(end)];
    });
}

/** Returns a line and all lines that were merged into it. */
export function membersOf(line: Line): Line[] {
  return [line, ...(line.repeats ?? [])].flatMap((each) => [each, ...(each.echoes ?? [])]);
}
