/** Starts the host of a child process or a thread, within the limits on their number, and ends it when it is idle. */
import type { Host } from "../../../sim/host.ts";
import { eventHooks } from "../../engine/event-hooks.ts";
import type { Boot } from "../boot.ts";
import { GuestError, GuestExit } from "../errors.ts";
import { noteMessage } from "../machines/children.ts";
import type { SharedMachine } from "../machines/machine.ts";
import { currentProcess, type MachineProcess, type Origin } from "../machines/process.ts";
import { EXIT_UNSETTLED_AWAIT } from "../process.ts";
import type { Realm, WatchedHost } from "./types.ts";

/** Maximum number of children and threads that run on one machine at a time. Each has its own copy of all modules. */
const LIVING_MAX = 64;
/**
 * Maximum number of children and threads that one machine starts in a run. Each keeps its simulated host until the run
 * ends, even after it has exited.
 */
const STARTED_MAX = 1_000;

const started = new WeakMap<SharedMachine, number>();

/**
 * The function that boots each running child. It is kept here, and not in the host's program, because a host keeps its
 * program until the run ends. The child's memory could then not be freed after its exit.
 */
const starts = new WeakMap<MachineProcess, (host: Host) => void>();

function startChild(host: Host): void {
  const [child, hooks] = [currentProcess()!, eventHooks()]; // A child's program runs in an event of the child.
  child.onEnd(() => (hooks.isOver = true));
  starts.get(child)!(host);
}

/** Starts a child of the running guest. `optionsOf` returns the options in which the child differs from its parent. */
export function launch(
  { boot, self, start }: Realm,
  kind: Partial<Omit<Origin, "parent">>,
  optionsOf: (child: MachineProcess) => Boot["options"],
): MachineProcess {
  const { machine, incarnation } = self;
  // A process that has called process.exit may still be unwinding its stack.
  if (!incarnation.isAlive) throw new GuestExit(null);
  const count = started.get(machine) ?? 0;
  if ([...machine.processes].filter(({ parent }) => parent !== null).length >= LIVING_MAX)
    throw new GuestError(
      `More than ${LIVING_MAX} child processes and threads at a time`,
      "give the program a smaller pool, and check that it ends the children that it no longer needs.",
    );
  if (count >= STARTED_MAX)
    throw new GuestError(
      `More than ${STARTED_MAX} child processes and threads in one run`,
      "check whether a child fails at each start, or give the test fewer calls.",
    );
  started.set(machine, count + 1);
  const { stdin: _stdin, machine: { pid: _pid, ...described } = {}, ...inherited } = boot.options;
  const { viewOfChild = (host: Host) => host } = boot.host as WatchedHost;
  const child = self.spawn(startChild, kind);
  const options = { ...inherited, machine: described, umask: boot.umask, isScript: true, ...optionsOf(child) };
  starts.set(child, (host) => start(viewOfChild(host), options));
  child.onEnd(() => starts.delete(child));
  if (!kind.isThread) noteMessage(child);
  return child;
}

/**
 * Makes a child exit as soon as its event loop is empty, after it has emitted "beforeExit". The loop is checked after
 * each event instead of on a timer, because the children of a pool are idle for most of a run.
 */
export function exitWhenIdle({ boot, self, process }: Realm): void {
  const isIdle = (): boolean => {
    for (const each of boot.waiting) if (each.hasRef()) return false;
    return true;
  };
  let isScheduled = false;
  let wasIdle = false;
  const check = (): void => {
    isScheduled = false;
    if (!isIdle()) return;
    if (wasIdle) process["exit"](process["exitCode"] ?? (boot.isAwaiting ? EXIT_UNSETTLED_AWAIT : 0));
    wasIdle = true;
    process["emit"]("beforeExit", Number(process["exitCode"] ?? 0));
  };
  eventHooks().afterEvent.push(() => {
    if (!isIdle()) wasIdle = false;
    else if (!isScheduled && !self.hasEnded) {
      isScheduled = true;
      self.post(self, check);
    }
  });
}
