/** The file operations around a crash that a failure needs, which show where a write was lost. */
import type { FileCall, FileChange } from "../reruns/file-changes.ts";
import { kindsIn, type Recording } from "../reruns/recording.ts";
import { counted } from "../../runtime/numbers.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { type DataOf, recordsOf } from "../../sim/trace-records.ts";
import { describeRecord } from "../trace/describe.ts";
import { isDatabaseServer, lastLossIn, NOT_SYNCED } from "./lost-data.ts";
import type { Focus } from "./focus.ts";
import { type Line, lineAt, placeOf, shapeOf } from "./line.ts";
import { listed } from "./words.ts";

type FileLine = { readonly line: Line; readonly mark: string };

/** A system with more kinds of observation is better explained by those than by its traffic and its files. */
export const KINDS_MAX = 3;
const OPERATIONS_MAX = 10_000;
const CRASHES_MAX = 2;
const LINES_MAX = 6;
/** Enough for a write, its sync and a rename. */
const LATEST_MAX = 3;
const RECOVERY_MAX = 2;

/** The hosts whose file operations may become steps. Each operation costs a stack trace. */
export function storingHosts(outcome: Recording["outcome"]): (string | null)[] {
  const { trace } = outcome;
  const isFollowed = (count: number): boolean => count <= OPERATIONS_MAX && kindsIn(outcome).size <= KINDS_MAX;
  const ofDisks = trace.filter(({ action }) => action.startsWith("disk."));
  const records = [...trace.filter(isCrash), ...(isFollowed(ofDisks.length) ? ofDisks : [])];
  return [...new Set(records.map(({ host }) => host))].filter((host) => !isDatabaseServer(trace, host));
}

/** A journal loses no record that it has confirmed, so its records stand for its files. */
export function isOfJournal(journal: Recording["journal"] = []): (change: FileChange | FileCall) => boolean {
  const folders = new Set(journal.map(({ host, fields }) => `${host} ${fields["folder"]}`));
  const hosts = new Set(journal.map(({ host }) => host));
  return ({ host, path }) => (path === "/" ? hosts.has(host) : folders.has(`${host} /${path.split("/")[1]}`));
}

/** The beginning of each asynchronous file call, and each change that none of the `known` lines shows. */
export function fileCallLines(
  { fileCalls = [], fileChanges = [], journal }: Recording,
  known: readonly Line[],
): Line[] {
  const isJournaled = isOfJournal(journal);
  const places = new Set(known.map(({ at }) => Math.ceil(at)));
  const changes = withPresentNames(fileChanges).filter(({ verb, at }) => verb !== "read" && !places.has(at));
  return [
    ...changes.filter((each) => !isJournaled(each)).map((each) => fileLine(each, textOf(each, []))),
    ...fileCalls
      .filter((each) => !isJournaled(each))
      .map((each) => ({ ...fileLine(each, `begins to ${each.name} ${each.path}`), doneAt: each.doneAt })),
  ];
}

function fileLine(step: FileChange | FileCall, text: string): Line {
  const { host, source, stack = [] } = step;
  const words = (): string => `${host} ${text}`;
  return { ...placeOf(step), peers: [], sort: "file", words, data: "", shape: shapeOf(text), source, stack };
}

function isCrash({ action }: TraceRecord): boolean {
  return action === "host.kill" || action === "host.power-loss";
}

/** `strikes`: those of the needed faults. */
export function fileLinesOf(
  { outcome, fileChanges = [], journal }: Recording,
  strikes: readonly TraceRecord[],
  { values, until }: Focus,
): readonly FileLine[] {
  const trace = outcome.trace.slice(0, until);
  const faults = recordsOf(strikes.length > 0 ? strikes : lastLossIn(trace), "nemesis.strike").map(
    ({ data }) => data.fault,
  );
  const ofFaults = recordsOf(trace, "nemesis.strike", "nemesis.effect").filter(({ data }) =>
    faults.includes(data.fault),
  );
  const events = new Set(ofFaults.map(({ event }) => event));
  const isJournaled = isOfJournal(journal);
  const changes = fileChanges.filter((each) => each.verb !== "read" && !isJournaled(each));
  const added = trace
    .flatMap((record, at) => (isCrash(record) && events.has(record.event) ? at : []))
    .flatMap((at) => linesAround(trace, at, changes, values) ?? [])
    .filter(({ lines }) => lines.length > 0)
    .sort((x, y) => x.worth - y.worth)
    .slice(-CRASHES_MAX);
  if (added.length > 1 && added.flatMap((each) => each.lines).length > LINES_MAX) added.shift();
  return added.flatMap((each) => each.lines);
}

/** `worth`: a crash matters more if its host had written values of the violation, or lost data. */
function linesAround(
  trace: readonly TraceRecord[],
  crash: number,
  changes: readonly FileChange[],
  values: readonly string[],
): { readonly lines: readonly FileLine[]; readonly worth: number } | null {
  const { host } = trace[crash]!;
  const boots = recordsOf(trace, "host.boot").flatMap((each) => (each.host === host ? each.at : []));
  const [boot = 0, restart] = [boots.findLast((at) => at < crash), boots.find((at) => at > crash)];
  // The files of a host that stays down cannot matter.
  if (restart === undefined || !changes.some((each) => each.host === host)) return null;
  const between = (from: number, to: number): FileChange[] =>
    withPresentNames(changes.filter((each) => each.host === host && each.at > from && each.at <= to));
  const ofCrash = recordsOf(trace, "disk.power-loss", "disk.interrupted").filter(
    (each) => each.host === host && each.at > boot && each.at < restart,
  );
  // Periodic syncs of an unchanged file would crowd out the rest.
  const before = between(boot, restart).filter(
    ({ verb, path }, i, all) => verb !== "sync" || all[i - 1]?.verb !== verb || all[i - 1]!.path !== path,
  );
  const unsynced = unsyncedOf(before, ofCrash.find((each) => each.action === "disk.power-loss")?.data);
  const counts = before.map((each) => valuesIn(each, values).length);
  const carrier = counts.lastIndexOf(counts.reduce((x, y) => Math.max(x, y), 1));
  const ofFile = before.slice(carrier + 1).filter(({ path }) => path === before[carrier]?.path);
  // The last write with the most values of the violation and what became of it, and what the crash found unfinished.
  const chosen = new Set([
    before[carrier],
    ofFile.find(({ verb }) => verb === "sync"),
    ofFile.find(discards),
    before.findLast(discards),
    unsynced.find(({ verb }) => verb === "write"),
    unsynced.findLast((each) => !("node" in each)),
    ...(unsynced.length === 0 && before.at(-1)?.verb.startsWith("sync") ? [] : before.slice(-LATEST_MAX)),
  ]);
  // Recovery can lose a write too, if it discards or overwrites it.
  const recovery = between(restart, boots.find((at) => at > restart) ?? trace.length).filter(
    (each) => discards(each) || overwrites(each, before[carrier]),
  );
  const lines = [...before.filter((each) => chosen.has(each)), ...recovery.slice(0, RECOVERY_MAX)].map((change) => ({
    line: fileLine(change, textOf(change, values)),
    mark: unsynced.includes(change) ? NOT_SYNCED : "",
  }));
  const interrupted = ofCrash.flatMap((record) => {
    const { at, action, data } = record;
    if (action !== "disk.interrupted" || /read|size|list|close/.test(data.operation)) return [];
    // An interrupted operation that took effect is among the changes.
    if (before.some((each) => each.at === at + 1)) return [];
    return { line: lineAt(trace, at, "file", `${host} ${describeRecord(record)}`), mark: "" };
  });
  return { lines: [...lines, ...interrupted], worth: (counts[carrier] ?? 0) + Math.sign(unsynced.length) };
}

function discards({ verb }: FileChange): boolean {
  return verb === "rename" || verb === "unlink" || verb === "truncate";
}

function overwrites(later: FileChange, earlier: FileChange | undefined): boolean {
  if (later.verb !== "write" || earlier?.verb !== "write" || later.path !== earlier.path) return false;
  return later.offset < earlier.offset + earlier.bytes.length && earlier.offset < later.offset + later.bytes.length;
}

/** The disk knows an open file by the name under which it was opened, also after a rename. */
export function withPresentNames(changes: readonly FileChange[]): FileChange[] {
  const names = new Map<string, string>();
  return changes.map((change) => {
    if (change.verb === "rename")
      for (const [file, name] of names)
        if (name === change.path && file.startsWith(`${change.host} `)) names.set(file, change.to);
    if (!("node" in change)) return change;
    const file = `${change.host} ${change.node} ${change.path}`;
    if (!names.has(file)) names.set(file, change.path);
    return { ...change, path: names.get(file)!, opened: change.path };
  });
}

/** The changes that no sync followed, if a power loss with this `fate` destroyed some of their sort. */
function unsyncedOf(changes: readonly FileChange[], fate?: DataOf<"disk.power-loss">): FileChange[] {
  if (fate === undefined) return [];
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

function valuesIn(change: FileChange, values: readonly string[]): readonly string[] {
  if (change.verb !== "write") return [];
  const text = Buffer.from(change.bytes).toString();
  return values.filter((value) => new RegExp(`\\b${value.replaceAll(".", "\\.")}\\b`).test(text));
}

function textOf(change: FileChange & { readonly opened?: string }, values: readonly string[]): string {
  const { verb, path, opened = path } = change;
  if (verb === "rename") return `renames ${path} to ${change.to}`;
  if (verb === "truncate") return `truncates ${path} to ${counted(change.length, "byte")}`;
  if (verb === "write") {
    const carried = listed(valuesIn(change, values));
    const file = opened === path ? path : `${path} (opened as ${opened})`;
    return `writes ${counted(change.bytes.length, "byte")}${carried && ` with ${carried}`} to ${file} at offset ${change.offset}`;
  }
  const deed = verb.startsWith("sync") ? "syncs" : verb === "create" || verb === "mkdir" ? "creates" : "removes";
  return `${deed} ${/dir$/i.test(verb) ? "the directory " : ""}${path}`;
}
