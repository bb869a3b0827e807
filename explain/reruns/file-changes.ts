/** What hosts did to their files, with what a trace leaves out: contents, offsets, new names and callers. */
import { libraryCalls } from "../../runtime/event-hooks.ts";
import type { LibraryCall } from "../../runtime/library-calls.ts";
import type { Control } from "../../sim/control.ts";
import { type Change, ChangeRecorder, type Read } from "../../sim/disk/changes.ts";

/** `source`: the "file:line" of the user's code. */
type Caller = { readonly source?: string | undefined; readonly stack?: readonly LibraryCall[] };

/** It comes before the record at `at`. */
type Step = Caller & { readonly at: number; readonly event: number; readonly timeUs: number; readonly host: string };

export type FileChange = (Change | Read) & Step & { readonly boot: number };

/** The beginning of an asynchronous call. `doneAt` is the length of the trace at its end, or infinity. */
export type FileCall = Step & { readonly name: string; readonly path: string; doneAt: number };

export type FileSteps = { readonly fileChanges?: readonly FileChange[]; readonly fileCalls?: readonly FileCall[] };

/** Bounds the memory. The latest changes are kept. */
const BYTES_MAX = 64 * 1024 * 1024;

/** The result grows while the run goes on. */
export function followFiles({ world, hosts }: Control, names: ReadonlySet<string | null>): FileSteps {
  const fileCalls: FileCall[] = [];
  const changes: FileChange[] = [];
  const callers = new Map<string | undefined, Caller>();
  const locate = (): string => {
    const [code, stack] = [world.callSite(), libraryCalls(true)];
    const site = `${code} ${stack.map(({ key }) => key)}`;
    const source = code?.split(" < ").find((place) => !place.includes("node_modules/"));
    if (!callers.has(site)) callers.set(site, { source: source?.replace(/^\/app\//, ""), stack });
    return site;
  };
  const sizeOf = (change: Change | Read): number => ("bytes" in change ? (change.bytes?.length ?? 0) : 0);
  let bytes = 0;
  for (const machine of hosts.filter(({ name }) => names.has(name))) {
    const stepAt = (site: string | undefined): Step => {
      const { traceRecords, eventCount: event, nowUs: timeUs } = world;
      return { at: traceRecords.length, event, timeUs, host: machine.name, ...callers.get(site) };
    };
    const onCall = (name: string, path: string): (() => void) => {
      const call = { ...stepAt(locate()), name, path, doneAt: Infinity };
      fileCalls.push(call);
      return () => void (call.doneAt = world.traceRecords.length);
    };
    const add = (change: Change | Read): void => {
      if (change.verb === "touch" || change.verb === "install") return;
      changes.push({ ...change, ...stepAt(change.site), boot: machine.incarnationNumber });
      for (bytes += sizeOf(change); bytes > BYTES_MAX; ) bytes -= sizeOf(changes.shift()!);
    };
    machine.disk.recordChanges(Object.assign(new ChangeRecorder([], add, locate), { onRead: add, onCall }));
  }
  return { fileChanges: changes, fileCalls };
}
