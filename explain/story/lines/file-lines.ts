/**
 * Builds the lines of an explanation that show file operations. Text is shown verbatim, and binary data by its size and
 * the relevant values in it.
 */
import { messageText, plainText } from "../../../runtime/text/message-text.ts";
import { counted } from "../../../runtime/text/numbers.ts";
import { type RecordOf, recordsOf } from "../../../sim/trace-records.ts";
import type { FileCall, FileChange } from "../../reruns/file-changes.ts";
import { kindsIn, type Recording } from "../../reruns/recording.ts";
import { brief, latestOf } from "./brief.ts";
import { outsideJournals } from "./journal-lines.ts";
import { hasName, type Line, placeOf, shapeOf } from "./line.ts";
import { isDatabaseServer } from "../selection/lost-data.ts";
import { cut, listed, TEXT_MAX, WHOLE_MAX } from "./words.ts";

/**
 * If a system has more than this many kinds of observation, they explain it better than its messages and file
 * operations do.
 */
export const KINDS_MAX = 3;
const OPERATIONS_MAX = 10_000;
const BYTES_MAX = 65_536;

/**
 * Returns the hosts whose file operations are recorded for the explanation. The set is limited, because each operation
 * costs a stack trace.
 */
export function storingHosts(outcome: Recording["outcome"]): (string | null)[] {
  const { trace } = outcome;
  const isFollowed = (count: number): boolean => count <= OPERATIONS_MAX && kindsIn(outcome).size <= KINDS_MAX;
  const ofDisks = trace.filter(({ action }) => action.startsWith("disk."));
  const records = [...recordsOf(trace, "host.kill", "host.power-loss"), ...(isFollowed(ofDisks.length) ? ofDisks : [])];
  return [...new Set(records.map(({ host }) => host))].filter((host) => !isDatabaseServer(trace, host));
}

/** Returns a line for each read and change of a file, and for the start of each asynchronous file call. */
export function fileLines(recording: Recording, values: readonly string[]): Line[] {
  const { outcome, fileChanges = [], fileCalls = [] } = recording;
  const isOwn = outsideJournals(recording);
  const changes = fileChanges.filter(isOwn).map(withPresentName);
  const unsynced = new Set(recordsOf(outcome.trace, "disk.power-loss").flatMap((loss) => unsyncedOf(changes, loss)));
  return [
    ...changes.map((file) => ({ ...changeLine(file, values), file, isUnsynced: unsynced.has(file) })),
    ...fileCalls
      .filter(isOwn)
      .map((call) => ({ ...fileLine(call, `begins to ${call.name} ${call.path}`), doneAt: call.doneAt })),
  ];
}

function fileLine(step: FileChange | FileCall, text: string, data = text): Line {
  const { host, source, stack = [] } = step;
  const words = (): string => `${host} ${text}`;
  return { ...placeOf(step), peers: [], sort: "file", words, data, shape: shapeOf(text), source, stack };
}

function changeLine(change: FileChange & { readonly opened?: string }, values: readonly string[]): Line {
  if (!("bytes" in change)) return fileLine(change, textOf(change), change.path);
  const { host, verb, path, bytes, opened = path } = change;
  const finding = change.verb === "read" ? change.finding : undefined;
  if (bytes === null) return { ...fileLine(change, cut(finding ?? `finds no file ${path}`, TEXT_MAX)), sort: "stored" };
  const where = `${verb === "write" ? "to" : "from"} ${path}`;
  const text = plainText(bytes.subarray(0, BYTES_MAX))?.replace(/\s+/g, " ").trim();
  if (text !== undefined) {
    const contents = text || (bytes.length > 0 ? "white space" : "nothing");
    const shortened = verb === "read" && bytes.length <= BYTES_MAX ? latestOf : brief;
    const words = (length = TEXT_MAX): string => `${host} ${verb}s ${shortened(contents, length, values)} ${where}`;
    const changes = verb === "write" ? host : undefined;
    return { ...fileLine(change, `${verb}s ${contents} ${where}`), sort: "stored", words, changes };
  }
  const raw = Buffer.from(bytes).toString();
  const carried = values.filter((value) => hasValue(raw, value) && !values.some((each) => value === `"${each}"`));
  const summary = cut(messageText(bytes), TEXT_MAX / 4);
  const isComplete = carried.every((value) => summary.includes(value));
  const what = isComplete ? summary : `${counted(bytes.length, "byte")} with ${listed(carried)}`;
  const name = opened === path ? "" : ` (opened as ${opened})`;
  const offset = verb === "write" ? ` at offset ${change.offset}` : "";
  const line = fileLine(change, `${verb}s ${what} ${where}${name}${offset}`, [...carried, path].join(" "));
  const words = (length?: number): string =>
    length === WHOLE_MAX ? `${host} ${verb}s ${messageText(bytes)} ${where}${name}${offset}` : line.words();
  return { ...line, words, shape: shapeOf(`${verb} ${path}`) };
}

/**
 * True if the binary data `raw` contains `value`. Binary formats need no separators, so an id such as "v12" matches
 * unless another digit follows.
 */
export function hasValue(raw: string, value: string): boolean {
  return /^[a-z][\w-]*\d$/i.test(value) ? new RegExp(`${value}(?!\\d)`).test(raw) : hasName(raw, value);
}

function textOf(change: FileChange): string {
  const { verb, path } = change;
  if (verb === "rename") return `renames ${path} to ${change.to}`;
  if (verb === "link") return `links ${path} to ${change.to}`;
  if (verb === "truncate") return `truncates ${path} to ${counted(change.length, "byte")}`;
  const rest = "flush" in change || "later" in change ? ", but not what has changed since that sync began" : "";
  const action = verb.startsWith("sync") ? "syncs" : verb === "create" || verb === "mkdir" ? "creates" : "removes";
  return `${action} ${/dir$/i.test(verb) ? "the directory " : ""}${path}${rest}`;
}

/** Returns the unsynced changes that a power loss may have lost, from the boot that it ended. */
function unsyncedOf(
  all: readonly FileChange[],
  { host, event, data: fate }: RecordOf<"disk.power-loss">,
): FileChange[] {
  const own = all.filter((each) => each.host === host && each.event <= event && each.verb !== "read");
  const changes = own.filter(({ boot }) => boot === own.at(-1)!.boot);
  const lastSyncs = new Map<string | number, number>();
  for (const [i, change] of changes.entries())
    if (change.verb === "sync") lastSyncs.set(change.node, i);
    else if (change.verb === "syncDir") lastSyncs.set(change.path, i);
  return changes.filter((change, i) => {
    const folder = ("to" in change ? change.to : change.path).replace(/\/[^/]*$/, "") || "/";
    const losses = "node" in change ? fate.sectorsLost + fate.sectorsTorn + fate.lengthsLost : fate.namesLost;
    const isSynced = (lastSyncs.get("node" in change ? change.node : folder) ?? -1) >= i;
    return !isSynced && change.verb !== "syncDir" && losses > 0;
  });
}

/** Sets a change's `path` to the file's name at the time of the change, since an open file may have been renamed. */
function withPresentName(change: FileChange): FileChange & { readonly opened?: string } {
  return "present" in change && change.present ? { ...change, path: change.present, opened: change.path } : change;
}
