/**
 * A machine whose processes are simulated hosts. It has their process table, the order of their file calls, and their
 * delayed output.
 *
 * Each blocking call advances the time of its process beyond the simulation's global time. The effects of such calls are
 * held until the global time catches up, and are never cancelled. Before a fault ends a process that is ahead, `settle`
 * therefore applies all held effects at once, and the machine then moves the processes' times back.
 */
import type { Control } from "../../../sim/control.ts";
import type { Operation } from "../../../sim/disk/service-queue.ts";
import type { EventKind, Incarnation } from "../../../sim/kernel.ts";
import type { Machine } from "../../../sim/machine.ts";
import type { Random } from "../../../sim/random.ts";
import { FileEvents } from "./file-events.ts";
import type { LocalEnd } from "./local-stream.ts";
import { MachineProcess, type Origin } from "./process.ts";
import type { Reordering } from "./reordering.ts";
import { Timeline } from "./timeline.ts";
import { Waits } from "./waits.ts";

const FIRST_PID = 1001;
/**
 * The possible chances, per million, that a process is preempted before a file call or a message. Each machine draws
 * one of them for the whole run.
 */
const PREEMPTION_RATES = [10_000, 50_000, 250_000] as const;
/**
 * The file operations that remove a path. A process usually checks another process's file before it removes the file,
 * so a preemption just before the removal exposes races.
 */
const REMOVALS: readonly string[] = ["unlink", "rmdir"];
/**
 * The longest time for which other processes are blocked when a process is killed while its own time is ahead. The wait
 * keeps them from reading an earlier time than the killed process has read.
 */
const KILL_DELAY_US_MAX = 1_000_000;

const CATCH_UP: EventKind = { name: "machine.catch-up", sync: true, run: (catchUp: () => void) => catchUp() };

/** A listening Unix socket. `accept` runs in an event of `owner`. */
export type UnixListener = { readonly owner: MachineProcess; readonly accept: (end: LocalEnd) => void };

export class SharedMachine {
  /** The host name that all processes report. */
  readonly name: string;
  readonly control: Control;
  readonly random: Random;
  /** The living processes and threads. */
  readonly processes: Set<MachineProcess> = new Set();
  readonly fileEvents: FileEvents = new FileEvents(this);
  readonly waits: Waits = new Waits(this);
  /** The listening Unix sockets, by the inode of their file or by their abstract name. */
  readonly sockets: Map<number | string, UnixListener> = new Map();
  /** The process that has last opened each SQLite database. */
  readonly databases: Map<string, MachineProcess> = new Map();
  /** For each ephemeral port, the process to which the port was last assigned. */
  readonly assignedPorts: Map<number, MachineProcess> = new Map();
  /** The latest simulated time at which any process of this machine has opened or closed a port. */
  portsChangedUs = 0;
  /**
   * The parent of the child process or thread that is about to boot. Null if the next boot is that of a scenario's
   * host.
   */
  nextOrigin: Origin | null = null;
  /**
   * Orders the file calls of the machine's processes. Null until the machine has a second process or watches a file.
   * Until then, file calls take effect at once.
   */
  timeline: Timeline | null = null;
  /** Whether the file system gives a new file the inode number of a removed one, as ext4 does and btrfs does not. */
  readonly reusesInodes: boolean;
  /**
   * Whether many short writes fill a pipe. On Linux they do unless its reader, on another processor, keeps up. A
   * simulated reader never runs during its writer's callback.
   */
  readonly hasSlowReaders: boolean;
  readonly #hosts: Machine[] = [];
  readonly #preemptPerMillion: number;
  /**
   * The random stream that decides whether a process is preempted before a file call. It is separate from the machine's
   * other randomness, so that additional file calls in a rerun do not change the delays of messages.
   */
  readonly #fileRandom: Random;
  readonly #reordering: Reordering;
  /**
   * The packets and other output of processes whose own time is ahead of the simulation's. Each entry is released at
   * `atUs`, and the list is sorted by that time.
   */
  readonly #held: { readonly atUs: number; readonly release: () => void }[] = [];
  /**
   * The simulated time up to which held output has been released. After `settle`, it can be later than the simulation's
   * current time.
   */
  #releasedUs = 0;
  /** The hosts that a power loss has ended and that boot again with the machine. Null while the machine is on. */
  #cut: Machine[] | null = [];
  #nextPid: number = FIRST_PID;
  #nextInode = 1;

  constructor(control: Control, name: string, reordering: Reordering) {
    this.#reordering = reordering;
    this.#fileRandom = control.random(`machine/${name}/files`);
    this.control = control;
    this.name = name;
    this.random = control.random(`machine/${name}`);
    this.#preemptPerMillion = this.random.pick(PREEMPTION_RATES);
    const traits = control.random(`machine/${name}/traits`);
    this.reusesInodes = traits.chance(500_000);
    this.hasSlowReaders = traits.chance(500_000);
  }

  get nextPid(): number {
    return this.#nextPid;
  }

  has(host: string): boolean {
    return this.#hosts.some(({ name }) => name === host);
  }

  /**
   * Reserves a range of 2^32 unused inode numbers, and returns its first number. The range below 2^32 is never used,
   * because the project's files have 32-bit hashes of their paths as inode numbers.
   */
  newInode(): number {
    return 2 ** 32 * this.#nextInode++;
  }

  /** Registers the process of a host that has just booted. */
  booted(host: Machine): MachineProcess {
    if (host.sharing === null) this.#add(host);
    const origin = this.nextOrigin;
    this.nextOrigin = null;
    const process = new MachineProcess(this, host, origin?.isThread ? origin.parent.pid : this.#nextPid++, origin);
    this.processes.add(process);
    if (this.timeline !== null) process.holdOutput();
    process.waitUntil(this.#releasedUs);
    const cut = this.#cut ?? [];
    this.#cut = null;
    for (const other of cut) if (!other.isHeldDown) other.boot(false);
    return process;
  }

  processOn(host: Machine): MachineProcess | undefined {
    return [...this.processes].find((each) => each.host === host);
  }

  /** Returns the `Timeline` that orders the file calls of the machine's processes. The first call creates it. */
  startTimeline(): Timeline {
    if (this.timeline !== null) return this.timeline;
    const { world } = this.control;
    const processOf = ({ hostIndex }: Incarnation) => this.processOn(this.control.hosts[hostIndex]!);
    this.timeline = this.#hosts[0]!.disk.scheduleCalls(
      (files, isFaultless) =>
        new Timeline({
          ...{ world, files, isFaultless, reordering: this.#reordering },
          preemptionUs: (operation) => this.#preemptionBefore(operation),
          waitUntil: (owner, atUs) => processOf(owner)?.waitUntil(atUs),
          watched: (disk) => this.fileEvents.watched(disk, files.names),
          onPlaced: (operation, steps, isLast) => this.waits.noteCall(operation, steps, isLast),
        }),
    );
    for (const process of this.processes) process.holdOutput();
    return this.timeline;
  }

  /** Draws how long a process waits for a processor: mostly 0, else 30 us to 30 ms with all magnitudes equally likely. */
  preemptionUs(random: Random = this.random): number {
    if (this.#hosts.length === 1 || !random.chance(this.#preemptPerMillion)) return 0;
    return random.between(30, 60) << random.below(10);
  }

  /**
   * Schedules an event at `atUs` that applies the pending file calls and releases the held output up to that time.
   * Returns false if the machine has already reached that time.
   */
  expect(atUs: number): boolean {
    const { world } = this.control;
    if (atUs <= Math.max(world.nowUs, this.#releasedUs)) return false;
    world.at(atUs, { owner: null, kind: CATCH_UP, a: () => this.#catchUp(atUs) });
    return true;
  }

  /**
   * True if the file calls and output up to `atUs` have not been released yet. `atUs` must be a time for which `expect`
   * has returned true.
   */
  isPending(atUs: number): boolean {
    return atUs > this.#releasedUs;
  }

  /**
   * Postpones the call of `release` until the machine's output has been released up to the simulated time `atUs`.
   * Returns false, and keeps nothing, if that has already happened.
   */
  hold(atUs: number, release: () => void): boolean {
    if (!this.isPending(atUs)) return false;
    this.#held.splice(this.#held.findLastIndex((each) => each.atUs <= atUs) + 1, 0, { atUs, release });
    return true;
  }

  /**
   * Applies all pending file calls and releases all held output now. Every process is then blocked until the latest
   * simulated time that any of them has reached.
   */
  settle(): void {
    if (this.timeline === null) return;
    const untilUs = Math.max(this.control.nowUs, ...[...this.processes].map(({ aheadUs }) => aheadUs));
    this.#catchUp(untilUs);
    for (const process of this.processes) process.waitUntil(untilUs);
  }

  /**
   * Applies all pending file calls and output before a process ends. This blocks the other processes and later boots
   * for at most `delayUs`. On a slow disk, a process's own time can be minutes ahead, which would otherwise freeze the
   * machine for that long after its end.
   */
  #settleWithin(delayUs: number): void {
    const { timeline, waits, control } = this;
    const limitUs = control.nowUs + delayUs;
    // A process whose own time is past the limit may have replaced another process's lock file because it had expired.
    // At the limit, the original holder would still consider that lock valid, so all processes must then wait for the
    // later time.
    const mustWait = waits.takeoverUs > limitUs;
    const ownTimes = [...this.processes].map((process) => ({ process, ownUs: process.nowUs }));
    this.settle();
    for (const { process, ownUs } of ownTimes) process.rewind(limitUs, mustWait ? process.nowUs : ownUs);
    this.#releasedUs = Math.min(this.#releasedUs, limitUs);
    this.portsChangedUs = Math.min(this.portsChangedUs, limitUs);
    waits.takeoverUs = Math.min(waits.takeoverUs, limitUs);
    if (timeline !== null) timeline.doneUs = Math.min(timeline.doneUs, limitUs);
  }

  #catchUp(untilUs: number): void {
    const held = this.#held;
    while (held.length > 0 && held[0]!.atUs <= untilUs) {
      const { atUs, release } = held.shift()!;
      this.timeline?.commit(atUs);
      // Advance the time only after the last held output for `atUs`. Otherwise, output that `release` produces would be
      // sent at once, before the rest.
      if (held[0]?.atUs !== atUs) this.#releasedUs = Math.max(this.#releasedUs, atUs);
      release();
    }
    this.#releasedUs = Math.max(this.#releasedUs, untilUs);
    this.timeline?.commit(untilUs);
  }

  #add(host: Machine): void {
    this.#hosts.push(host);
    host.sharing = {
      isSystemUp: () => this.#hosts.length > 1 && this.#cut === null,
      delaysExit: (exit) => this.processOn(host)?.delaysExit(exit) === true,
      // A rerun that reverses two file calls inserts calls into the timeline before their programs make them
      // (reordering.ts). Postpone a crash while such calls are outstanding.
      delaysCrash: (crash) => this.timeline?.isForeseen() === true && this.processOn(host)?.delaysExit(crash) === true,
      suspends: (forUs) => {
        if (this.timeline !== null) this.processOn(host)?.waitUntil(this.control.nowUs + forUs);
        return this.timeline !== null;
      },
      beforeEnd: (how) => {
        if (how === "power-loss") this.#losePower(host);
        else if (this.timeline === null) this.#settleWithin(0);
        else if (this.processOn(host)?.isNeededLater) this.#settleWithin(KILL_DELAY_US_MAX);
      },
    };
    if (this.#hosts.length > 1) this.startTimeline();
  }

  /** Cuts the machine's power, which ends all its processes except the one on `host`. The caller ends that one. */
  #losePower(host: Machine): void {
    if (this.#cut !== null) return;
    this.#settleWithin(0);
    const others = [...this.processes].map((each) => each.host).filter((each) => each !== host);
    const isRestarting = (each: Machine): boolean => each.state !== "down" || !each.isHeldDown;
    this.#cut = this.#hosts.filter((each) => each !== host && !each.isChild && isRestarting(each));
    for (const other of others) other.end("power-loss", `power loss of ${host.name}`);
  }

  #preemptionBefore({ kind, path, incarnation }: Operation): number {
    const maker = REMOVALS.includes(kind.name) ? this.waits.changerOf(path) : undefined;
    const random = this.#fileRandom;
    const isAimed = maker !== undefined && maker !== incarnation && this.#hosts.length > 1 && random.chance(500_000);
    return isAimed ? random.between(10_000, 100_000) : this.preemptionUs(random);
  }
}
