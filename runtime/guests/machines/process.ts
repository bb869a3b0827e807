/** One process or thread of a machine: one boot of a simulated host, with its pid, its time, its signals and its end. */
import type { HostGlobals } from "../../../sim/engine.ts";
import type { Program } from "../../../sim/host.ts";
import type { EventKind, Incarnation } from "../../../sim/kernel.ts";
import type { Machine } from "../../../sim/machine.ts";
import { current } from "../../guards/kit.ts";
import type { LocalEnd } from "./local-stream.ts";
import type { SharedMachine } from "./machine.ts";

/** The parent of a child process or a worker thread, and which of the two the child is. */
export type Origin = {
  readonly parent: MachineProcess;
  readonly isThread: boolean;
  /** True if the child leads a new process group. */
  readonly isDetached: boolean;
};

/** How a process has ended: with an exit code, or by a signal. */
export type ExitStatus = { readonly code: number | null; readonly signal: string | null };

/** The pid of init, which is the parent of every host of the scenario. */
export const INIT_PID = 1;

const MESSAGE: EventKind = { name: "machine.message", sync: false, run: (take: () => void) => take() };

const processes: WeakMap<HostGlobals, MachineProcess> = new WeakMap();

/** Returns the simulated process whose event is running. Undefined if the current host is not on a machine. */
export function currentProcess(): MachineProcess | undefined {
  return processes.get(current()!); // A WeakMap has no entry for null.
}

/** True if a process without a listener for this signal goes on running. */
export function isIgnoredByDefault(signal: string): boolean {
  return /^SIG(?:CHLD|CONT|PIPE|URG|WINCH)$/.test(signal);
}

export class MachineProcess {
  readonly machine: SharedMachine;
  readonly host: Machine;
  readonly incarnation: Incarnation;
  /** The process ID. A thread has that of its process. */
  readonly pid: number;
  /** The pid of the leader of the process group. Each host of the scenario and each detached child leads one. */
  readonly groupId: number;
  /** 0 for a main thread. Other threads are numbered from 1 within their process. */
  readonly threadId: number;
  /** The process or thread that has started this one. Null for a host of the scenario. */
  readonly parent: MachineProcess | null;
  /** The main thread of this thread's process. */
  readonly main: MachineProcess;
  status: ExitStatus = { code: null, signal: "SIGKILL" };
  /** Calls the program's listeners for a signal, and returns false if it has none. */
  onSignal: ((signal: string) => boolean) | null = null;
  hasEnded = false;
  /**
   * The ends of pipes and Unix socket connections that this process has open. They are released when the process ends.
   */
  readonly ends: Set<LocalEnd> = new Set();
  /**
   * The simulated time of this process's latest blocking call. The process's output is held until the simulation
   * reaches that time.
   */
  aheadUs = 0;
  /**
   * The latest simulated time at which another process has signalled or probed this process successfully. This process
   * cannot exit before then.
   */
  #seenUs = 0;
  #threadCount = 0;
  /** The signals that have been sent to this process, and that it has not handled yet. */
  readonly #pendingSignals: Set<string> = new Set();
  #hasStarted: boolean;
  #inbox: (() => void)[] = [];
  #inboxUs = 0;
  #endListeners: (() => void)[] = [];

  constructor(machine: SharedMachine, host: Machine, pid: number, origin: Origin | null) {
    this.machine = machine;
    this.host = host;
    this.incarnation = host.incarnation!; // The host has just booted.
    this.pid = pid;
    this.groupId = origin === null || origin.isDetached ? pid : origin.parent.groupId;
    this.parent = origin?.parent ?? null;
    this.main = origin?.isThread ? origin.parent.main : this;
    this.threadId = this.main === this ? 0 : ++this.main.#threadCount;
    this.#hasStarted = origin === null;
    processes.set(this.incarnation.globals!, this);
  }

  /**
   * This thread's own simulated time, without clock skew. After a blocking call, it is later than the simulation's
   * global time.
   */
  get nowUs(): number {
    return Math.max(this.machine.control.nowUs, this.incarnation.busyUntilUs ?? 0);
  }

  /** The living worker threads of this process, which are paused with it. Empty for a worker thread. */
  get otherThreads(): MachineProcess[] {
    return [...this.machine.processes].filter((each) => each.main === this && each !== this);
  }

  /**
   * True if this process has produced output, or another process has found it alive, at a simulated time that is still
   * in the future.
   */
  get isNeededLater(): boolean {
    return this.machine.isPending(this.aheadUs) || this.#seenUs > this.machine.control.nowUs;
  }

  /**
   * Makes this thread's future packets, observations, prints and results wait until the simulation's global time has
   * reached the thread's own time.
   */
  holdOutput(): void {
    this.incarnation.holds = (release) => this.machine.hold(this.aheadUs, release);
    this.waitUntil(0);
  }

  /** Blocks the thread until the simulated time `atUs`. Does nothing if the thread's own time is already later. */
  waitUntil(atUs: number): void {
    if (!this.incarnation.isAlive) return;
    if (atUs > this.nowUs) this.machine.control.world.block(this.incarnation, atUs - this.nowUs);
    const { nowUs } = this;
    if (this.incarnation.holds && nowUs > this.aheadUs && this.machine.expect(nowUs)) this.aheadUs = nowUs;
  }

  /**
   * Moves this thread's recorded times back to `limitUs`, after the machine has applied all pending calls early. The
   * thread stays blocked until `ownUs`, if that is later.
   */
  rewind(limitUs: number, ownUs: number): void {
    this.aheadUs = Math.min(this.aheadUs, limitUs);
    this.#seenUs = Math.min(this.#seenUs, limitUs);
    if (this.nowUs > limitUs) this.incarnation.busyUntilUs = Math.max(limitUs, ownUs);
  }

  /**
   * Blocks this thread until the time at which a port of the machine was last opened or closed. Another process may
   * have done that at a later simulated time than this thread's own.
   */
  usePorts(isChange: boolean): void {
    this.waitUntil(this.machine.portsChangedUs);
    if (isChange) this.machine.portsChangedUs = this.nowUs;
  }

  /**
   * Calls `release` once the simulation's global time has reached this thread's own time. `release` may run inside
   * another host's event, so it must do nothing but schedule events.
   */
  output(release: () => void): void {
    this.waitUntil(0);
    if (!this.machine.hold(this.aheadUs, release)) release();
  }

  /**
   * Sends a message to another process or thread: `hear` runs in an event of `to`, shortly after this thread's own
   * time. Messages arrive in order.
   */
  post(to: MachineProcess, hear: () => void): void {
    this.output(() => to.receive(hear));
  }

  /**
   * Runs `hear` in an event of this process, after a short delay from the simulation's current time. Signals and file
   * events arrive in this way. With `isFirst`, `hear` runs before the other messages that are waiting.
   */
  receive(hear: () => void, { isFirst = false }: { readonly isFirst?: boolean } = {}): void {
    if (this.hasEnded) return;
    const { control, random } = this.machine;
    this.#inboxUs = Math.max(this.#inboxUs, control.nowUs + random.between(10, 100) + this.machine.preemptionUs());
    if (isFirst) this.#inbox.unshift(hear);
    else this.#inbox.push(hear);
    if (this.#hasStarted) this.#wake();
  }

  /**
   * Calls `listener` when this process has ended and all its output has been released. The listener does not run in an
   * event of this process.
   */
  onEnd(listener: () => void): void {
    if (this.hasEnded) listener();
    else this.#endListeners.push(listener);
  }

  /** Adds a child process or a thread to the machine. It starts 10 to 60 ms from now, and is never restarted. */
  spawn(
    program: Program,
    { isThread = false, isDetached = false }: Partial<Omit<Origin, "parent">> = {},
  ): MachineProcess {
    const { machine, main } = this;
    const suffix = isThread ? `${main.pid}.t${main.#threadCount + 1}` : machine.nextPid;
    // The host keeps this function until the run ends, so the function must not keep the child and its memory.
    const start: Program = (api) => {
      const started = currentProcess()!; // This is the child's first event.
      started.#hasStarted = true;
      for (const _ of started.#inbox) started.#wake();
      return program(api);
    };
    const spec = { name: `${this.host.root.name}.${suffix}`, program: start, sharesWith: this.host };
    const host = machine.control.addHost({ ...spec, isSupervised: false, isChild: true });
    machine.nextOrigin = { parent: this, isThread, isDetached };
    host.boot(false);
    const child = machine.processOn(host)!; // The boot has registered it.
    child.waitUntil(this.nowUs + machine.random.between(10_000, 60_000));
    if (isThread) this.onEnd(() => host.end("kill", "its process has ended"));
    return child;
  }

  /** Sends a signal, or tests with 0 whether the process exists. Returns false if it does not (ESRCH). */
  kill(pid: number, signal: string | 0): boolean {
    if (pid === INIT_PID) return true;
    if (pid < -INIT_PID)
      return this.#membersOf(-pid)
        .map((each) => this.kill(each.pid, signal))
        .includes(true);
    const target = [...this.machine.processes].find((each) => each.pid === pid && each.main === each);
    // A process that has called process.exit at a future simulated time still exists until that time.
    if (target === undefined || (!target.incarnation.isAlive && this.nowUs >= target.aheadUs)) return false;
    this.waitUntil(0);
    target.#seenUs = Math.max(target.#seenUs, this.nowUs);
    if (signal === 0) this.machine.waits.noteProbe(this, target);
    else this.#afterOutput(() => target.#deliver(signal));
    return true;
  }

  /** Sends a signal to the other processes of this one's group. */
  killRestOfGroup(signal: string): void {
    for (const each of this.#membersOf(this.groupId)) if (each !== this.main) this.kill(each.pid, signal);
  }

  /** Ends the process or thread `target` as SIGKILL does, once the simulation has reached the caller's own time. */
  terminate(target: MachineProcess): void {
    this.#afterOutput(() => target.#endBy("SIGKILL"));
  }

  /**
   * Postpones the `exit` of a process whose own time is ahead of the simulation's. The program stops at once, but its
   * host goes down only at that time. Returns false if no delay is needed.
   */
  delaysExit(exit: () => void): boolean {
    this.waitUntil(this.#seenUs);
    if (!this.machine.hold(this.aheadUs, exit)) return false;
    this.incarnation.isAlive = false;
    return true;
  }

  /** Called when the host has gone down. */
  ended(): void {
    this.hasEnded = true;
    this.machine.processes.delete(this);
    this.onSignal = null;
    this.#inbox = [];
    for (const end of this.ends) end.release(this);
    for (const listener of this.#endListeners.splice(0)) listener();
  }

  /**
   * Schedules an event that delivers one message. Events that wait for a busy thread can be reordered, so each event
   * takes the oldest message of the inbox.
   */
  #wake(): void {
    const { world } = this.machine.control;
    const take = (): void => this.#inbox.shift()!();
    world.at(Math.max(world.nowUs, this.#inboxUs), { owner: this.incarnation, kind: MESSAGE, a: take });
  }

  #membersOf(groupId: number): MachineProcess[] {
    return [...this.machine.processes].filter((each) => each.main === each && each.groupId === groupId);
  }

  #afterOutput(act: () => void): void {
    const { control, random } = this.machine;
    this.output(() => control.after(random.between(10, 100), act));
  }

  #deliver(signal: string): void {
    if (this.hasEnded) return;
    if (signal === "SIGCONT") this.host.resume();
    if (signal === "SIGKILL") this.#endBy(signal);
    else if (signal === "SIGSTOP") this.host.pause();
    else if (this.#hasStarted) this.#queue(signal);
    // A child that is still starting has no listeners, so the signal must not wait for its program.
    else this.#handle(signal);
  }

  /**
   * Queues a signal for this process. Linux drops a signal if the same signal is still pending. A stopped process
   * always drops the duplicate. In a running process that depends on scheduling, so the seed decides.
   */
  #queue(signal: string): void {
    if (this.#pendingSignals.has(signal) && (this.incarnation.isPaused || this.machine.random.chance(500_000))) return;
    this.#pendingSignals.add(signal);
    this.receive(() => this.#handle(signal));
  }

  #handle(signal: string): void {
    this.#pendingSignals.delete(signal);
    if (this.onSignal?.(signal) !== true && !isIgnoredByDefault(signal)) this.#endBy(signal);
  }

  #endBy(signal: string): void {
    if (!this.incarnation.isAlive) return;
    this.status = { code: null, signal };
    this.host.exit(signal);
  }
}
