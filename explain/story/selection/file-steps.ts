/**
 * Finds the file operations that show where data was lost: after a write, around a crash, and in a folder that the
 * violation names.
 */
import { ms } from "../lines/words.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { isOfFile, isRecord, recordsOf, type Trace } from "../../../sim/trace-records.ts";
import type { FileChange } from "../../reruns/file-changes.ts";
import { describeRecord } from "../../trace/describe.ts";
import { strikesOf } from "../faults.ts";
import type { Focus } from "../focus/focus.ts";
import { type Line, lineAt } from "../lines/line.ts";
import { lastLossIn } from "./lost-data.ts";
import type { Failure } from "./pipeline.ts";

type FileLine = Line & { readonly file: FileChange };

/** Number of last file changes shown before a crash: enough for a write, its sync and a rename. */
const LATEST_MAX = 3;
const RECOVERY_MAX = 2;
const CRASHES_MAX = 2;
const FILE_CHANGES_MAX = 9;
const FILE_CHANGE = /^disk\.(open|write|append|sync|syncDir|truncate|rename|unlink)$/;

/**
 * How many of the last changes and reads are shown for files that several processes use. These numbers suffice to show
 * two processes taking over the same lock file.
 */
const CONTENDED_MAX = { changes: 6, reads: 4 } as const;

/** Returns the last changes and reads of the paths that several processes of one machine have used. */
export function contendedLines(lines: readonly Line[]): Line[] {
  const files = lines.filter((line): line is FileLine => line.file !== undefined);
  const keyOf = ({ file }: FileLine): string => `${file.disk} ${"to" in file ? file.to : file.path}`;
  const users = new Map<string, Set<string>>();
  for (const line of files) users.set(keyOf(line), (users.get(keyOf(line)) ?? new Set<string>()).add(line.host));
  const contended = files.filter((line) => users.get(keyOf(line))!.size > 1);
  return [
    ...contended.filter(({ file }) => file.verb !== "read").slice(-CONTENDED_MAX.changes),
    ...contended.filter(({ file }) => file.verb === "read").slice(-CONTENDED_MAX.reads),
  ];
}

function changesAt(host: string | null, lines: readonly Line[]): FileLine[] {
  return lines.filter((line): line is FileLine => line.host === host && (line.file?.verb ?? "read") !== "read");
}

/**
 * Returns a write, its sync and the renames of its file, up to the step that discards its bytes or else up to `loss`.
 * Empty if neither occurs.
 */
export function fateOf(write: Line, lines: readonly Line[], loss: Line | undefined): Line[] {
  const steps = [write];
  if (write.file?.verb !== "write") return steps;
  const start = write.file.offset;
  const end = start + write.file.bytes.length;
  let { path } = write.file;
  for (const line of changesAt(write.host, lines.slice(lines.indexOf(write) + 1))) {
    const { file } = line;
    if (file.verb === "rename" && file.to === path) return [...steps, line];
    if (file.path !== path) continue;
    const overwrites = file.verb === "write" && file.offset < end && start < file.offset + file.bytes.length;
    if (overwrites || file.verb === "unlink" || (file.verb === "truncate" && file.length < end))
      return [...steps, line];
    // A sync that began before the write does not cover it, but the next one does.
    const isSynced = steps.length > 2 || (steps.length === 2 && !("flush" in steps[1]!.file!));
    if (file.verb === "rename" || (file.verb === "sync" && !isSynced)) steps.push(line);
    if (file.verb === "rename") path = file.to;
  }
  return loss ? steps.filter(({ at }) => at < loss.at) : [];
}

/**
 * Returns a remark such as " (its sync ends at 5.000 ms)" for a write, a journal append or a file call that is still
 * pending when its host sends one of the `shown` messages, or when one of the violation's calls returns. Otherwise
 * returns "".
 */
export function pendingText(
  step: Line,
  shown: readonly Line[],
  all: readonly Line[],
  { calls }: Focus,
  trace: readonly TraceRecord[],
): string {
  const { host, file } = step;
  const later = all.filter((line) => line.host === host && line.at >= step.at);
  const work = file?.verb === "write" ? later.find(({ data }) => data === `begins to sync ${file.path}`) : step;
  const restart = later.find(({ loses }) => loses === "memory")?.at ?? Infinity;
  // Add no remark for a call that a crash has interrupted. It never ends, and the crash's steps show what was lost.
  if (work?.doneAt === undefined || work.doneAt > restart) return "";
  const { at, doneAt } = work;
  const deliveries = shown.flatMap(({ message }) => message?.deliveries ?? []).filter(({ from }) => from === host);
  const moments = [...deliveries.map(({ sentAt }) => sentAt), ...calls.map(({ to }) => to)];
  if (!moments.some((moment) => at < moment && moment < doneAt)) return "";
  const subject = file === undefined && step.sort === "file" ? "the call" : "its sync";
  return ` (${subject} ${doneAt === Infinity ? "has not ended" : `ends at ${ms(trace[doneAt - 1]!.timeUs)}`})`;
}

/**
 * Returns the file operations around the last crashes that the failure needs, or else around the last crash that
 * destroyed data.
 */
export function crashLines(
  files: readonly Line[],
  { recording, suspects, findings }: Failure,
  { until }: Focus,
  isNarrated: boolean,
): (Line | undefined)[] {
  const trace = recording.outcome.trace.slice(0, until);
  const strikes = suspects.flatMap((each) => strikesOf(each, trace));
  const losses = lastLossIn(trace);
  // A scenario's sentences say what a host stored and loaded, so add file operations only if a needed power loss
  // destroyed data.
  if (findings || (isNarrated && !losses.some((each) => strikes.includes(each)))) return [];
  const faults = recordsOf(strikes.length > 0 ? strikes : losses, "nemesis.strike").map(({ data }) => data.fault);
  const effects = recordsOf(trace, "nemesis.strike", "nemesis.effect").filter(({ data }) =>
    faults.includes(data.fault),
  );
  return recordsOf(trace, "host.kill", "host.power-loss")
    .filter(({ event }) => effects.some((each) => each.event === event))
    .map(({ at }) => aroundCrash(at, files, trace))
    .filter((steps) => steps.some(Boolean))
    .slice(-CRASHES_MAX)
    .flat();
}

/**
 * Returns the file operations that were unfinished at the crash with trace index `crash`, and those with which recovery
 * then discarded data.
 */
function aroundCrash(crash: number, lines: readonly Line[], trace: readonly TraceRecord[]): (Line | undefined)[] {
  const { host, event } = trace[crash]!;
  const boots = recordsOf(trace, "host.boot").flatMap((each) => (each.host === host ? each.at : []));
  const boot = boots.findLast((at) => at < crash) ?? 0;
  const [restart, next = trace.length] = boots.filter((at) => at > crash);
  const changes = changesAt(host, lines);
  // Skip a host that never restarts, since its files cannot affect the failure.
  if (restart === undefined || changes.length === 0) return [];
  const before = changes.filter(({ at }) => at > boot && at < restart);
  const discards = ({ file }: FileLine): boolean => ["rename", "unlink", "truncate"].includes(file.verb);
  // Find the operations that the crash interrupted. Skip those that took effect, which are already among the changes.
  const interrupted = recordsOf(trace, "disk.interrupted")
    .filter((each) => each.host === host && each.event === event && !/read|size|list|close/.test(each.data.operation))
    .filter(({ at }) => !before.some(({ file }) => file.at === at + 1));
  return [
    before.findLast(discards),
    before.find(({ file, isUnsynced }) => isUnsynced && file.verb === "write"),
    before.findLast(({ file, isUnsynced }) => isUnsynced && !("node" in file)),
    ...(before.at(-1)?.file.verb.startsWith("sync") ? [] : before.slice(-LATEST_MAX)),
    ...interrupted.map((record) => lineAt(trace, record.at, "file", `${host} ${describeRecord(record)}`)),
    ...changes.filter((line) => line.at > restart && line.at < next && discards(line)).slice(0, RECOVERY_MAX),
  ];
}

/**
 * Returns a host's last changes in `folders`, both before and after its last crash, so that recovery does not crowd out
 * the earlier changes.
 */
export function folderLines(
  trace: Trace,
  host: string | null | undefined,
  folders: readonly string[],
  files: readonly Line[],
): Line[] {
  const stop = trace.findLastIndex(
    (record) => record.host === host && isRecord(record, "host.kill", "host.power-loss"),
  );
  const lines = trace.flatMap((record, at) => {
    if (record.host !== host || !isOfFile(record) || !FILE_CHANGE.test(record.action)) return [];
    const isWithin = folders.some((each) => `${record.data.path}/`.startsWith(each));
    if (!isWithin) return [];
    return files.find(({ file }) => file?.at === at) ?? lineAt(trace, at, "file", `${host} ${describeRecord(record)}`);
  });
  return [lines.filter(({ at }) => at < stop), lines.filter(({ at }) => at > stop)].flatMap((some) =>
    some.slice(-FILE_CHANGES_MAX),
  );
}
