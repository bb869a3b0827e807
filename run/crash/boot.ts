/** Runs one boot of a program in a simulation of its own, on a given disk, and records how it changes that disk. */
import { finishRun } from "../../runtime/engine/event-hooks.ts";
import { Control, EPOCH_US } from "../../sim/control.ts";
import { type Change, ChangeRecorder } from "../../sim/disk/changes.ts";
import { type DiskImage, Replay } from "../../sim/disk/replay.ts";
import { systemCallsOf } from "../../sim/disk/system-calls.ts";
import type { Engine } from "../../sim/engine.ts";
import type { Host, PlainData } from "../../sim/host.ts";
import { isEngineLimit } from "../../sim/world.ts";
import { callSites, describeThrown } from "../place.ts";

export type Entry = Change | { readonly verb: "note"; readonly note: PlainData };

/** The disk contents and history with which a boot starts. */
export type Start = {
  readonly image: DiskImage;
  /** Changes to apply on top of `image`. After a kill, replaying them restores which data is still unsynced. */
  readonly entries: readonly Entry[];
  /** The progress notes, such as acknowledged writes, that all earlier boots recorded. */
  readonly notes: readonly PlainData[];
  readonly incarnation: number;
  readonly epochUs: number;
};

export const FIRST_START: Start = { image: [], entries: [], notes: [], incarnation: 1, epochUs: EPOCH_US };

export type TaskContext = {
  readonly notes: readonly PlainData[];
  note(note: PlainData): void;
  onPrint(listener: (stream: "stdout" | "stderr", text: string) => void): void;
};

/** The code that one boot runs. The boot ends when the returned promise settles. */
export type Task = (host: Host, context: TaskContext) => Promise<void>;

/** An error of a task whose message is reported as it is, without a class name or a source location. */
export class TaskFailure extends Error {}

export type Problem = { readonly kind: "error" | "hang" | "limit"; readonly message: string };

export type Recording = {
  readonly start: Start;
  readonly entries: readonly Entry[];
  readonly endUs: number;
  /** Every disk operation, whether or not it succeeded. Empty unless `boot` was called with the detail "use". */
  readonly accesses: readonly { readonly verb: string; readonly path: string; readonly isOk: boolean }[];
  readonly problem: Problem | null;
};

export type Environment = { readonly engine: Engine; readonly seed: string; readonly sectorBytes: number };

const HOST = "n1";
const MINUTES_MAX = 60;
const EVENTS_MAX = 2_000_000;
const ENTRIES_MAX = 200_000;
const MIB_MAX = 64;

/**
 * Optional recording that slows a boot down: "sites" finds the source location of each change, and "use" records every
 * disk access.
 */
export type Detail = "sites" | "use";

export async function boot(environment: Environment, task: Task, start: Start, detail?: Detail): Promise<Recording> {
  const { engine, seed, sectorBytes } = environment;
  const clocks = { epochUs: start.epochUs };
  let printListener: Parameters<TaskContext["onPrint"]>[0] | undefined;
  const control = new Control({
    seed,
    engine,
    clocks,
    disk: { sectorBytes },
    eventsMax: EVENTS_MAX,
    isTracing: detail === "use",
    hooks: { onPrint: (stream, text) => printListener?.(stream, text) },
  });
  const { world } = control;
  const entries: Entry[] = [];
  let problem: Problem | null | undefined;
  let writtenBytes = 0;
  const end = (found: Problem | null): void => {
    if (problem === undefined) problem = found;
    world.pause();
  };
  const fail = (message: string): void => end({ kind: "error", message });
  const add = (entry: Entry): void => {
    if (problem !== undefined) return;
    entries.push(entry);
    if (entry.verb === "write") writtenBytes += entry.bytes.length;
    const size = entry.verb === "write" ? entry.offset : entry.verb === "truncate" ? entry.length : 0;
    if (entries.length > ENTRIES_MAX) end({ kind: "limit", message: `exceeds ${ENTRIES_MAX} recorded operations` });
    if (Math.max(size, writtenBytes) > MIB_MAX << 20) end({ kind: "limit", message: `writes over ${MIB_MAX} MiB` });
  };
  const context: TaskContext = {
    notes: start.notes,
    note: (note) => add({ verb: "note", note }),
    onPrint: (listener) => {
      printListener = listener;
    },
  };
  const program = (host: Host): void => {
    const files = systemCallsOf(host.disk).fileSystem;
    const replay = new Replay(files, start.image);
    for (const entry of start.entries) if (entry.verb !== "note") replay.apply(entry);
    if (start.entries.length > 0) files.recount(files.names.root);
    files.isRebuilt = true;
    files.recorder = new ChangeRecorder(replay.nodes, add, detail === "sites" ? callSites() : null);
    task(host, context).then(
      () => end(null),
      (error: unknown) => fail(error instanceof TaskFailure ? error.message : describeThrown(error)),
    );
  };
  world.properties.onUncaught = () => fail(withoutNodeFrames(world.properties.uncaught[0]!.error));
  world.properties.onViolation = () => {
    const { property, details } = world.properties.violations[0]!;
    fail(`${property} was violated${details === null ? "" : `: ${JSON.stringify(details)}`}`);
  };
  control.addHost({ name: HOST, program });
  control.boot(HOST, start.incarnation === 1);
  // Restart only to advance the incarnation number. These boots end before their first event.
  for (let i = 1; i < start.incarnation; i++) control.restart(HOST);
  try {
    const stop = await control.run(MINUTES_MAX * 60_000_000);
    if (control.stateOf(HOST) === "down") fail("the program exited");
    else if (stop === "idle") end({ kind: "hang", message: "waits for something that cannot happen" });
    const limit = stop === "time" ? `${MINUTES_MAX} simulated minutes` : `${EVENTS_MAX} events`;
    end({ kind: "hang", message: `does not finish within ${limit}` });
  } catch (error) {
    // Treat a limit of the JavaScript engine as a failure of the program: a length read from a torn sector can request
    // any amount of memory.
    if (!isEngineLimit(error)) throw error;
    fail(describeThrown(error));
  } finally {
    finishRun();
  }
  const accesses = world.traceRecords
    .filter(({ action, data }) => action.startsWith("disk.") && data?.["path"] !== "/dev/stdin")
    .map(({ action, data }) => ({
      verb: action.slice("disk.".length),
      path: String(data?.["path"]),
      isOk: data?.["result"] === "ok",
    }));
  return { start, entries, endUs: start.epochUs + world.nowUs, accesses, problem: problem ?? null };
}

const STACK_LINES_MAX = 12;

function withoutNodeFrames(stack: string): string {
  const lines = stack.split("\n").filter((line) => !/^\s+at (?:.*\()?node:/.test(line));
  const firstFrame = lines.findIndex((line) => /^\s+at /.test(line));
  return lines.slice(0, Math.min(STACK_LINES_MAX, firstFrame < 0 ? lines.length : firstFrame + 1)).join("\n");
}
