/** Records the file operations of hosts, with details that a trace omits: contents, offsets, new names and callers. */
import { libraryCalls } from "../../runtime/engine/event-hooks.ts";
import type { LibraryCall } from "../../runtime/guest-bridge/library-calls.ts";
import type { Control } from "../../sim/control.ts";
import { type Change, ChangeRecorder, type Read } from "../../sim/disk/changes.ts";

/** The code that made a file operation. `source` is the "file:line" in the user's code. */
type Caller = { readonly host?: string; readonly source?: string | undefined; readonly stack?: readonly LibraryCall[] };

/** When and where a file operation happened. It precedes the trace record at index `at`. */
type Step = Caller & { readonly at: number; readonly event: number; readonly timeUs: number; readonly host: string };

/** A read or change of a file. `disk` identifies the file's disk, which all processes of one machine share. */
export type FileChange = (Change | Read) & Step & { readonly boot: number; readonly disk: string };

/**
 * The start of an asynchronous file call. `doneAt` is the length of the trace when the call ended, or infinity if it
 * never did.
 */
export type FileCall = Step & { readonly name: string; readonly path: string; doneAt: number };

export type FileSteps = { readonly fileChanges?: readonly FileChange[]; readonly fileCalls?: readonly FileCall[] };

/** Maximum total size of the recorded file contents. The oldest changes are dropped first. */
const BYTES_MAX = 64 * 1024 * 1024;

/** Starts recording the file operations of the hosts in `names`. The returned lists grow as the run proceeds. */
export function followFiles({ world, hosts }: Control, names: ReadonlySet<string | null>): FileSteps {
  const fileCalls: FileCall[] = [];
  const changes: FileChange[] = [];
  const callers = new Map<string | undefined, Caller>();
  // On a shared machine, a file operation takes effect later, outside the events of its process. So record the calling
  // host together with the call site.
  const locate = (isShared: boolean): string => {
    const host = isShared ? world.runningHost : null;
    const code = world.callSite();
    const stack = libraryCalls(true);
    const site = `${host} ${code} ${stack.map(({ key }) => key)}`;
    const source = code?.split(" < ").find((place) => !place.includes("node_modules/"));
    if (!callers.has(site))
      callers.set(site, { source: source?.replace(/^\/app\//, ""), stack, ...(host && { host }) });
    return site;
  };
  const sizeOf = (change: Change | Read): number => ("bytes" in change ? (change.bytes?.length ?? 0) : 0);
  let bytes = 0;
  // A child process such as "n1.1002" is added during the run, and shares the disk of its parent "n1".
  const isNamed = (host: string): boolean => [...names].some((name) => name === host || name?.startsWith(`${host}.`));
  for (const machine of hosts.filter(({ name }) => isNamed(name))) {
    const siteNow = (): string => locate(machine.sharing !== null);
    const stepAt = (site: string | undefined): Step => {
      const { traceRecords, eventCount: event, nowUs: timeUs } = world;
      return { at: traceRecords.length, event, timeUs, host: machine.name, ...callers.get(site) };
    };
    const onCall = (name: string, path: string): (() => void) => {
      const call = { ...stepAt(siteNow()), name, path, doneAt: Infinity };
      fileCalls.push(call);
      return () => void (call.doneAt = world.traceRecords.length);
    };
    const add = (change: Change | Read): void => {
      if (change.verb === "touch" || change.verb === "install") return;
      const step = stepAt(change.site);
      const boot = hosts.find(({ name }) => name === step.host)!.incarnationNumber; // Only a host makes file calls.
      changes.push({ ...change, ...step, boot, disk: machine.name });
      for (bytes += sizeOf(change); bytes > BYTES_MAX; ) bytes -= sizeOf(changes.shift()!);
    };
    machine.disk.recordChanges(Object.assign(new ChangeRecorder([], add, siteNow), { onRead: add, onCall }));
  }
  return { fileChanges: changes, fileCalls };
}
