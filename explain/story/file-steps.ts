/** The file operations around a crash that a failure needs, which show where a write was lost. */
import type { FileChange } from "../reruns/file-changes.ts";
import { kindsIn, type Recording } from "../reruns/recording.ts";
import { counted } from "../../runtime/numbers.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { describeRecord } from "../trace/describe.ts";
import { isDatabaseServer, lastLossIn, NOT_SYNCED } from "./lost-data.ts";
import type { TracedLine } from "./sources.ts";
import type { Focus } from "./traffic-focus.ts";
import { listed } from "./words.ts";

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
export function isOfJournal(journal: Recording["journal"] = []): (change: FileChange) => boolean {
  const folders = new Set(journal.map(({ host, fields }) => `${host} ${fields["folder"]}`));
  const hosts = new Set(journal.map(({ host }) => host));
  return ({ host, path }) => (path === "/" ? hosts.has(host) : folders.has(`${host} /${path.split("/")[1]}`));
}

function isCrash({ action }: TraceRecord): boolean {
  return action === "host.kill" || action === "host.power-loss";
}

/** Adds them to the steps of a story. `strikes`: those of the needed faults. */
export function withFileSteps(
  story: readonly TracedLine[],
  { outcome, fileChanges = [], journal }: Recording,
  strikes: readonly TraceRecord[],
  { values, until }: Focus,
): readonly TracedLine[] {
  const trace = outcome.trace.slice(0, until);
  const faults = (strikes.length > 0 ? strikes : lastLossIn(trace)).flatMap(({ data }) => data!["fault"] ?? []);
  const events = new Set(trace.flatMap(({ event, data }) => (faults.includes(data?.["fault"] ?? -1) ? event : [])));
  const isJournaled = isOfJournal(journal);
  const changes = fileChanges.filter((each) => each.verb !== "read" && !isJournaled(each));
  const added = trace
    .flatMap((record, at) => (isCrash(record) && events.has(record.event) ? at : []))
    .flatMap((at) => linesAround(trace, at, changes, values) ?? [])
    .filter(({ lines }) => lines.length > 0)
    .sort((x, y) => x.worth - y.worth)
    .slice(-CRASHES_MAX);
  if (added.length > 1 && added.flatMap((each) => each.lines).length > LINES_MAX) added.shift();
  const lines = [...story];
  for (const line of added.flatMap((each) => each.lines)) {
    const { event } = line.step!;
    // Sentences about a folder bring some of its operations already.
    const deed = line.text.split(" ", 3).join(" ");
    const same = lines.findIndex(({ at, text }) => at === line.at && text.split(" ")[1] === deed.split(" ")[1]);
    if (story.includes(lines[same]!)) {
      lines[same] = { ...lines[same]!, step: line.step };
      continue;
    }
    if (story.some(({ step, text }) => step?.event === event && text.startsWith(deed))) continue;
    // A step without a place in the trace sums up its event, so it comes last.
    const isLater = ({ part, step, at = Infinity }: TracedLine): boolean =>
      step === null ? part !== "fault" : step.event > event || (step.event === event && at > line.at!);
    const next = lines.findIndex(isLater);
    lines.splice(next < 0 ? lines.length : next, 0, line);
  }
  return lines;
}

/** `worth`: a crash matters more if its host had written values of the violation, or lost data. */
function linesAround(
  trace: readonly TraceRecord[],
  crash: number,
  changes: readonly FileChange[],
  values: readonly string[],
): { readonly lines: readonly TracedLine[]; readonly worth: number } | null {
  const { host } = trace[crash]!;
  const placesOf = (action: string): number[] =>
    trace.flatMap((record, at) => (record.host === host && record.action === action ? at : []));
  const boots = placesOf("host.boot");
  const [boot = 0, restart] = [boots.findLast((at) => at < crash), boots.find((at) => at > crash)];
  // The files of a host that stays down cannot matter.
  if (restart === undefined || !changes.some((each) => each.host === host)) return null;
  const between = (from: number, to: number): FileChange[] =>
    withPresentNames(changes.filter((each) => each.host === host && each.at > from && each.at <= to));
  const inCrash = (action: string): number[] => placesOf(action).filter((at) => at > boot && at < restart);
  // Periodic syncs of an unchanged file would crowd out the rest.
  const before = between(boot, restart).filter(
    ({ verb, path }, i, all) => verb !== "sync" || all[i - 1]?.verb !== verb || all[i - 1]!.path !== path,
  );
  const unsynced = unsyncedOf(before, trace[inCrash("disk.power-loss")[0] ?? -1]?.data);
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
  const lines = [...before.filter((each) => chosen.has(each)), ...recovery.slice(0, RECOVERY_MAX)].map((change) => {
    const { at, event, timeUs, source, stack = [] } = change;
    const step = { event, timeUs, mark: unsynced.includes(change) ? NOT_SYNCED : "", ...(source && { source }) };
    return { part: "step", text: `${host} ${textOf(change, values)}`, step, at: at - 0.5, stack } as const;
  });
  const interrupted = inCrash("disk.interrupted").flatMap((at): TracedLine[] => {
    const { event, timeUs, data } = trace[at]!;
    // An interrupted operation that took effect is among the changes.
    if (/read|size|list|close/.test(`${data!["operation"]}`) || before.some((each) => each.at === at + 1)) return [];
    return [{ part: "step", text: `${host} ${describeRecord(trace[at]!)}`, step: { event, timeUs, mark: "" }, at }];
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
function unsyncedOf(changes: readonly FileChange[], fate: TraceRecord["data"] = {}): FileChange[] {
  const lastSyncs = new Map<string | number, number>();
  for (const [i, change] of changes.entries())
    if (change.verb === "sync") lastSyncs.set(change.node, i);
    else if (change.verb === "syncDir") lastSyncs.set(change.path, i);
  return changes.filter((change, i) => {
    const folder = ("to" in change ? change.to : change.path).replace(/\/[^/]*$/, "") || "/";
    const losses = "node" in change ? ["sectorsLost", "sectorsTorn", "lengthsLost"] : ["namesLost"];
    const isSynced = (lastSyncs.get("node" in change ? change.node : folder) ?? -1) >= i;
    return !isSynced && change.verb !== "syncDir" && losses.some((name) => Number(fate[name]) > 0);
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
