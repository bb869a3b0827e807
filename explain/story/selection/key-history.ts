/**
 * Finds the steps in which the host that first went wrong stored, replaced, dropped or loaded the violation's key.
 *
 * The file operations of each host are replayed on a model that knows only which of the key's values each file holds.
 * A host has gone wrong once its files no longer hold the last value that it stored, or the value that is missed.
 */
import { nodeRecordsBefore } from "../../trace/causes.ts";
import { isDistinctive } from "../focus/carriers.ts";
import { hasValue } from "../lines/file-lines.ts";
import { journalStepOf } from "../lines/journal-lines.ts";
import { hasName, type Line } from "../lines/line.ts";
import { listed } from "../lines/words.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Case, Found } from "./rules.ts";

/** The violation's keys, all values that calls wrote under them, and those values that the violation misses. */
type Subject = {
  readonly keys: readonly string[];
  readonly values: readonly string[];
  readonly missed: readonly string[];
};

/** The bytes of one write that are still in a file, and the keys and values among them. */
type Extent = { readonly start: number; readonly end: number; readonly names: readonly string[] };

/** A step after which a host's files no longer hold `names`. `steps` are the operations that show why. */
type Drop = { readonly line: Line; readonly names: readonly string[]; readonly steps: readonly (Line | undefined)[] };

export type History = { readonly host: string; readonly steps: readonly Line[]; readonly drops: readonly Drop[] };

/** Maximum number of steps that store or load the key, for the first host and for the second. */
const STEPS_MAX: readonly number[] = [10, 4];
const DROPS_MAX = 2;
const VALUES_MAX = 16;
/** A file that is emptied and written again within this time counts as replaced in one step. */
const REWRITE_US = 100_000;
/** Number of characters after a key that are compared, to tell whether a rewrite of a whole file changed its record. */
const RECORD_MAX = 60;

/**
 * Returns the histories of up to two hosts: the first that dropped one of the key's values, the first that stored the
 * missed value, or the one that gave the wrong result.
 */
export function historiesOf({
  before,
  focus,
  trails,
  causal,
  end,
}: Pick<Case, "before" | "focus" | "trails" | "causal" | "end">): History[] {
  const { keys, written } = focus;
  const ofKeys = [...written].filter(
    ([, write]) => write.call < focus.until && write.keys.some((key) => keys.includes(key)),
  );
  const others = ofKeys.sort(([, x], [, y]) => y.call - x.call).map(([value]) => value);
  const values = [...new Set([...focus.values, ...others])].filter(
    (each) => isDistinctive(each) && !keys.includes(each),
  );
  const missed = trails.flatMap(({ value, isMissing }) => (isMissing ? value : []));
  const subject = { keys, values: values.slice(0, VALUES_MAX), missed };
  const histories = [...groupedBy(before, ({ host }) => host)]
    .map(([host, lines]) => historyOf(host, lines, subject))
    .filter(({ steps }) => steps.length > 0);
  const earliest = (placeOf: (history: History) => Line | undefined): History | undefined =>
    histories.filter(placeOf).sort((x, y) => placeOf(x)!.at - placeOf(y)!.at)[0];
  const [responder] = end === null ? [] : [...nodeRecordsBefore(causal, end), end].map((at) => causal.trace[at]!.host);
  const suspects = [
    earliest(({ drops }) => drops[0]?.line),
    earliest(({ steps }) => steps.find(({ data }) => missed.some((value) => hasName(data, value)))),
    histories.find(({ host }) => host === responder),
  ];
  return [...new Set(suspects)].filter((history) => history !== undefined).slice(0, STEPS_MAX.length);
}

/** Returns the first drops of each host, labelled with what they drop. */
export function dropsIn(histories: readonly History[]): Found[] {
  return histories
    .flatMap(({ drops }) => drops.slice(0, DROPS_MAX))
    .flatMap((drop): Found[] => [[drop.line, markOf(drop)], ...drop.steps]);
}

/** Returns the steps that store or load the key, for each host latest first. */
export function storesIn(histories: readonly History[]): Line[] {
  return histories.flatMap(({ steps }, i) => steps.slice(-STEPS_MAX[i]!).reverse());
}

/** Binary data may hold a value in an encoding that cannot be searched, so a drop next to it gets no label. */
function markOf({ line, names, steps }: Drop): string {
  if ([line, ...steps].some((step) => step?.file?.verb === "write" && step.sort === "file")) return "";
  return `${isLoad(line) ? "lacks" : "drops"} ${listed(names)}`;
}

/** Replays the lines of one host. */
function historyOf(host: string, lines: readonly Line[], { keys, values, missed }: Subject): History {
  const namesIn = (line: Line): string[] => {
    const text = contentsOf(line);
    const has = line.sort === "file" ? hasValue : hasName;
    return [...keys, ...values].filter((name) => has(text, name));
  };
  const files = new Map<string, readonly Extent[]>();
  const holds = (name: string): boolean => [...files.values()].flat().some(({ names }) => names.includes(name));
  const steps: Line[] = [];
  const drops: Drop[] = [];
  const stored = new Set<string>();
  /** The values that the host stored last. */
  let newest: readonly string[] = [];
  let record = "";
  /** The files that held the key at the last restart, and have not been read or changed since. */
  let unread = new Set<string>();
  let isDamaged = false;
  for (const [i, line] of lines.entries()) {
    isDamaged ||= line.loses === "data";
    if (line.loses === "memory")
      unread = new Set([...files].flatMap(([path, extents]) => (extents.length > 0 ? path : [])));
    const path = pathOf(line);
    if (path === undefined) {
      if (line.sort === "observation" && line.changes === host && namesIn(line).length > 0) steps.push(line);
      continue;
    }
    const isFirstUse = line.file?.verb !== "sync" && unread.delete(path);
    if (isLoad(line) && !isFirstUse) continue;
    const names = namesIn(line);
    const fresh = names.filter((name) => values.includes(name) && !stored.has(name));
    for (const name of names) stored.add(name);
    if (fresh.length > 0) newest = fresh;
    const watched = [...new Set([...newest, ...missed, ...keys])].filter(holds);
    // A program may read a file in parts. Only after a loss of data does a read show what the file lacks.
    if (!isLoad(line) || line.file === undefined || (isDamaged && !isReadAgain(lines, i))) apply(line, names, files);
    const rewrite = rewriteAfter(lines, i);
    const restored = rewrite.flatMap(namesIn);
    const isReplaced = restored.some((name) => values.includes(name) && !stored.has(name));
    const gone = watched.filter(
      (name) => !holds(name) && !restored.includes(name) && (!isReplaced || missed.includes(name)),
    );
    if (gone.length > 0) {
      const last = steps.findLast((step) => namesIn(step).includes(gone[0]!));
      const lost = gone.some((name) => values.includes(name)) ? gone.filter((name) => values.includes(name)) : gone;
      const replacement = replacementBefore(lines, i);
      // A file that is emptied right after another was written, as a log after its snapshot, is not being rewritten.
      const isInPlace = rewrite.length > 0 && line.timeUs - (replacement[0]?.timeUs ?? -Infinity) > REWRITE_US;
      const why = isInPlace ? [line] : [...replacement, rewrite[0]];
      drops.push({ line: isInPlace ? rewrite[0]! : line, names: lost, steps: [last, ...why] });
    }
    if (isLoad(line)) steps.push(line);
    else if (names.length > 0 && (line.file?.verb ?? "write") === "write") {
      const text = contentsOf(line);
      const own = `${names} ${text.slice(text.lastIndexOf(names[0]!)).slice(0, RECORD_MAX)}`;
      const isWhole =
        line.file === undefined ? line.changes === undefined : "offset" in line.file && line.file.offset === 0;
      if (!isWhole || (own !== record && (line.file !== undefined || fresh.length > 0))) steps.push(line);
      record = own;
    }
  }
  return { host, steps, drops };
}

/** Changes the model of a host's `files` as the operation does. `names` are the keys and values in its data. */
function apply(line: Line, names: readonly string[], files: Map<string, readonly Extent[]>): void {
  const { file } = line;
  const path = pathOf(line)!;
  const extents = files.get(path) ?? [];
  const added = (start: number, end: number): Extent[] => (names.length > 0 ? [{ start, end, names }] : []);
  if (file === undefined || file.verb === "read")
    files.set(path, [
      ...(journalStepOf(line)?.verb === "append" ? extents : []),
      ...added(0, file?.bytes?.length ?? 0),
    ]);
  else if (file.verb === "write") {
    const end = file.offset + file.bytes.length;
    const kept = extents.filter((each) => each.start < file.offset || each.end > end);
    files.set(path, [...kept, ...added(file.offset, end)]);
  } else if (file.verb === "truncate")
    files.set(
      path,
      extents.filter(({ start }) => start < file.length),
    );
  else if (file.verb === "rename" || file.verb === "link") files.set(file.to, extents);
  if (file?.verb === "unlink" || file?.verb === "rename") files.delete(path);
}

/** If `lines[i]` empties a file, returns the writes that fill it again at once. */
function rewriteAfter(lines: readonly Line[], i: number): Line[] {
  const { file, timeUs } = lines[i]!;
  const writes: Line[] = [];
  if (file?.verb !== "truncate" && file?.verb !== "unlink") return writes;
  for (let next = i + 1; next < lines.length && lines[next]!.timeUs <= timeUs + REWRITE_US; next++) {
    const line = lines[next]!;
    if (line.loses === "memory") break;
    if (line.file?.verb === "write" && line.file.path === file.path) writes.push(line);
  }
  return writes;
}

/**
 * If `lines[i]` discards a file, returns the write of the file that was meant to replace it, such as a snapshot, and
 * the rename that put it in place.
 */
function replacementBefore(lines: readonly Line[], i: number): (Line | undefined)[] {
  const { file } = lines[i]!;
  if (file === undefined || file.verb === "write" || file.verb === "read") return [];
  const earlier = lines.slice(0, i).filter((line) => line.file?.boot === file.boot);
  const discarded = "to" in file ? file.to : file.path;
  const write = earlier.findLast(
    ({ file: each }) => each!.verb === "write" && ("to" in file ? each!.path === file.path : each!.path !== discarded),
  );
  const isItsRename = ({ at, file: each }: Line): boolean => at > write!.at && each!.verb === "rename";
  return [write, write && earlier.find(isItsRename)];
}

function isReadAgain(lines: readonly Line[], i: number): boolean {
  const { file } = lines[i]!;
  const next = lines.find((line, j) => j > i && line.file?.path === file!.path)?.file;
  return next?.verb === "read" && next.boot === file!.boot && (next.bytes?.length ?? 0) > 0;
}

/** Returns the file or the journal that a line reads or changes. A call that only inspects a file has none. */
function pathOf(line: Line): string | undefined {
  const { file } = line;
  return file?.verb === "read" && file.finding !== undefined ? undefined : (file?.path ?? journalStepOf(line)?.folder);
}

function isLoad(line: Line): boolean {
  return line.file?.verb === "read" || journalStepOf(line)?.verb === "load";
}

/** Returns the text in which a line's keys and values are searched. A file that is named after a key holds that key. */
function contentsOf({ file, data }: Line): string {
  if (file === undefined) return data;
  return "bytes" in file && file.bytes?.length ? `${file.path} ${Buffer.from(file.bytes).toString()}` : "";
}
