/**
 * A machine: a named host that boots a program, dies, and boots again with what its disk kept.
 *
 * An incarnation is fenced: once it has ended, its Host is inert, its timers are gone and its events are dropped
 * unseen. The end takes effect at once, also in the middle of an event of its own.
 */
import { behavioursOn } from "./behaviours.ts";
import type { HostClock } from "./clock.ts";
import { Crashes } from "./crashes.ts";
import type { HostDisk } from "./disk/host-disk.ts";
import { CLOCK_POINT, type HostGlobals } from "./engine.ts";
import type { QueuedEvent } from "./event-queue.ts";
import { type Handle, handleOf, type Offer } from "./handles.ts";
import { SimulatedHost } from "./host-object.ts";
import type { Program } from "./host.ts";
import { type ActiveFault, type EventKind, type Incarnation, PURPOSE } from "./kernel.ts";
import { Output } from "./loops.ts";
import type { Network } from "./net/network.ts";
import type { World } from "./world.ts";

export type MachineState = "down" | "up" | "paused";

/** One of the two versions of a program in an upgrade test. */
export type ProgramVersion = "old" | "new";

export type MachineParts = {
  readonly index: number;
  readonly name: string;
  readonly program: Program;
  readonly oldProgram?: Program | undefined;
  readonly groups: readonly string[];
  readonly clock: HostClock;
  readonly disk: HostDisk;
  readonly network: Network;
  readonly world: World;
  readonly hasHost?: (name: string) => boolean;
  readonly driftPpmMax: number;
  readonly offsetUsMax?: number | undefined;
  /** One site in four of `buggify` is active when on. */
  readonly isBuggified: boolean;
  /** Called when the program exits. `isAsked`: it has received SIGTERM. */
  readonly onExit: (reason: string, isAsked: boolean) => void;
  /** The state of the machine has changed. For the test side: it must change nothing in the world. */
  readonly onChange: (change: LifecycleChange) => void;
};

/** What happened to a machine; "wiped" comes after its "down". */
export type LifecycleChange = "up" | "down" | "paused" | "resumed" | "wiped";

type Parked = QueuedEvent<EventKind, Incarnation | null>;

const BOOT: EventKind = { name: "host.boot", sync: false, run: (boot: () => void | Promise<void>) => boot() };

const STOP: EventKind = { name: "host.stop", sync: false, run: (ask: () => void) => ask() };

/** Beyond this many events for a paused host, the oldest go on waiting and new ones are lost, as in a full socket. */
const PARKED_MAX = 100_000;

export class Machine {
  readonly index: number;
  readonly name: string;
  readonly groups: readonly string[];
  readonly clock: HostClock;
  readonly disk: HostDisk;
  readonly crashes: Crashes = new Crashes();
  /** In half of the runs, `clock.wallUs` of every Host program has whole milliseconds, as in production. */
  readonly hasCoarseClock: boolean;
  /** Of the present boot, or of the last one. */
  output: Output = new Output();
  /** A fault keeps the machine down: the supervisor must not boot it. */
  isHeldDown = false;
  readonly #parts: MachineParts;
  #incarnation: (Incarnation & { readonly globals: HostGlobals }) | null = null;
  #host: SimulatedHost | null = null;
  #handle: Handle | null = null;
  #boots = 0;
  /** The last boot that received SIGTERM. */
  #askedBoot = 0;
  #parked: Parked[] = [];
  #point: { readonly name: string; pauseUs: number } | null = null;
  #suspendedUntilUs = 0;
  #installed: ProgramVersion | null;
  #booted: ProgramVersion | null = null;

  constructor(parts: MachineParts) {
    this.#parts = parts;
    this.index = parts.index;
    this.name = parts.name;
    this.groups = parts.groups;
    this.clock = parts.clock;
    this.disk = parts.disk;
    const { world } = parts;
    const { hasCoarseClocks } = behavioursOn(world);
    this.hasCoarseClock = hasCoarseClocks && world.chance(500_000, world.consumer("run"), 0, PURPOSE.clockResolution);
    this.#installed = parts.oldProgram === undefined ? null : "old";
    parts.network.addHost(parts.index, parts.name);
  }

  get state(): MachineState {
    if (this.#incarnation === null) return "down";
    return this.#incarnation.isPaused ? "paused" : "up";
  }

  /** The number of the present boot, or of the last one; 0 before the first. */
  get incarnationNumber(): number {
    return this.#boots;
  }

  get incarnation(): Incarnation | null {
    return this.#incarnation;
  }

  /** The exports of the running guest, or the functions of a workload's participant or server, once it has started. */
  get handle(): unknown {
    return this.#handle?.read?.();
  }

  /** The same for each part of a composition. */
  get offers(): readonly Offer[] {
    return this.#handle?.all.map((read) => read()) ?? [];
  }

  /** The version that the next boot runs. Null for a machine with one program. */
  get installedVersion(): ProgramVersion | null {
    return this.#installed;
  }

  /** The version of the running process. Null if the machine is down, or has one program. */
  get runningVersion(): ProgramVersion | null {
    return this.#incarnation === null ? null : this.#booted;
  }

  /** A description of each resource of one sort that the running process holds. */
  held(resource: "files" | "deletedFiles" | "sockets" | "timers"): readonly string[] {
    if (this.#incarnation === null) return [];
    if (resource === "sockets") return this.#parts.network.openSockets(this);
    if (resource === "timers") return this.#host!.timerDelaysUs().map((delayUs) => `set to ${delayUs / 1000} ms`);
    return this.disk.openFiles().flatMap(({ path, isDeleted }) => (isDeleted || resource === "files" ? path : []));
  }

  /** Selects the version for later boots; a running process is not affected. Throws RangeError without an old program. */
  install(version: ProgramVersion): void {
    if (this.#installed === null) throw new RangeError(`the host ${JSON.stringify(this.name)} has only one version`);
    this.#installed = version;
    this.#parts.world.trace("host.upgrade", this.name, { to: version });
  }

  /** Boots a new incarnation as an event of its own; does nothing when the machine is up. */
  boot(isClusterFirst: boolean, isBySupervisor = false): void {
    if (this.#incarnation !== null) return;
    const { world, network, clock } = this.#parts;
    const version = this.#installed;
    const program = version === "old" ? this.#parts.oldProgram! : this.#parts.program;
    this.#booted = version;
    const number = ++this.#boots;
    clock.boot(world.nowUs);
    this.crashes.booted(world.nowUs, isBySupervisor);
    this.output = new Output();
    const host = new SimulatedHost(this.#parts, { incarnation: number, isClusterFirst }, this);
    const incarnation = host.incarnation;
    this.#incarnation = incarnation;
    // The last boot may have read its clock at that time.
    incarnation.busyUntilUs = this.#suspendedUntilUs;
    this.#host = host;
    const face = host.face(network.attach(incarnation), this.disk.attach(incarnation), (reason) => {
      this.end("kill", reason);
      this.#parts.onExit(reason, this.#askedBoot === number);
    });
    this.#handle = handleOf(face);
    world.trace("host.boot", this.name, { incarnation: number, isClusterFirst, ...(version && { version }) });
    this.#parts.onChange("up");
    world.at(world.nowUs, { owner: incarnation, kind: BOOT, a: () => program(face) });
  }

  /**
   * Ends the incarnation immediately. After "kill", the page cache survives and the OS closes connections. After
   * "power-loss", peers are not notified and unsynced data may be lost, even if the process was already dead. Returns
   * false if no process was running. `uncaught` describes, for the trace, an error that ended it.
   */
  end(how: "kill" | "power-loss", reason: string, uncaught?: { error: string; isRefusal?: true }): boolean {
    const incarnation = this.#incarnation;
    if (incarnation === null) {
      // The operating system was still there, with its cached pages.
      if (how === "power-loss") this.disk.powerLoss();
      return false;
    }
    const { world, network } = this.#parts;
    publishDeferred(incarnation);
    incarnation.isAlive = false;
    incarnation.isPaused = false;
    // Faults and triggers keep ended incarnations, and a handler keeps all memory of its program.
    incarnation.onUncaught = null;
    incarnation.onStop = null;
    this.#incarnation = null;
    this.#parked = [];
    this.crashes.ended(world.nowUs);
    this.#host!.end();
    this.#host = null;
    this.#handle = null;
    world.note(how === "kill" ? 0x6b111 : 0x10551);
    world.trace(`host.${how}`, this.name, { reason, incarnation: incarnation.number, ...uncaught });
    network.detach(incarnation, how);
    if (how === "power-loss") this.disk.powerLoss();
    else this.disk.kill();
    this.#parts.onChange("down");
    return true;
  }

  /** Sends SIGTERM in a separate event. A program without a handler exits then. Returns false if none is running. */
  stop(): boolean {
    const incarnation = this.#incarnation;
    if (incarnation === null) return false;
    const { world } = this.#parts;
    world.trace("host.stop", this.name, { incarnation: incarnation.number });
    const ask = (): void => {
      this.#askedBoot = incarnation.number;
      if (incarnation.onStop?.() !== true && this.#incarnation === incarnation) this.end("kill", "SIGTERM");
    };
    world.at(world.nowUs, { owner: incarnation, kind: STOP, a: ask });
    return true;
  }

  /** Suspends the process and defers its events. Returns false unless the machine was up. */
  pause(): boolean {
    if (this.#incarnation === null || this.#incarnation.isPaused) return false;
    this.#incarnation.isPaused = true;
    this.#parts.world.trace("host.pause", this.name);
    this.#parts.onChange("paused");
    return true;
  }

  /** See `HostGlobals.reach`. */
  readonly reach = (name: string): number => {
    const point = { name, pauseUs: 0 };
    this.#point = point;
    if (this.state === "up") this.#parts.world.hooks.onPoint?.("code", name, this.#incarnation);
    this.#point = null;
    return point.pauseUs;
  };

  /**
   * Begins a pause at the `code` point that the program is at, if any. Returns true if it stalls only one goroutine.
   * JavaScript cannot stop in a callback, so the rest of that runs at once, with the later time on its clocks. Its
   * packets, observations and results wait until that time.
   */
  suspend(forUs: number, peers: readonly string[]): boolean {
    const point = this.#point;
    const incarnation = this.#incarnation;
    const { world, network } = this.#parts;
    if (point === null || incarnation === null) return false;
    point.pauseUs = Math.max(point.pauseUs, forUs);
    if (point.name !== CLOCK_POINT) return true;
    const release = network.addRule({ pairs: peers.map((to) => [this.name, to]), props: { hold: true }, fault: null });
    world.block(incarnation, forUs);
    this.#suspendedUntilUs = world.nowUs + forUs;
    incarnation.deferred = [];
    world.schedule(this.#suspendedUntilUs - 1, () => publishDeferred(incarnation));
    world.schedule(this.#suspendedUntilUs, release);
    return false;
  }

  resume(): boolean {
    if (this.#incarnation === null || !this.#incarnation.isPaused) return false;
    this.#incarnation.isPaused = false;
    const parked = this.#parked;
    this.#parked = [];
    for (const event of parked) this.#parts.world.requeue(event);
    this.#parts.network.resumed(this.#incarnation);
    this.#parts.world.trace("host.resume", this.name, { waited: parked.length });
    this.#parts.onChange("resumed");
    return true;
  }

  /** Erases the disk. */
  wipe(): void {
    this.disk.wipe();
    this.#parts.world.trace("host.wipe", this.name);
    this.#parts.onChange("wiped");
  }

  /** Defers an event of the paused incarnation. Returns false if too many are already waiting. */
  park(event: Parked): boolean {
    if (this.#parked.length >= PARKED_MAX) return false;
    this.#parked.push(event);
    return true;
  }

  /** Changes the clock drift and reschedules pending timers. Each moved timer counts as an effect of the fault. */
  setDrift(driftPpm: number | null, fault: ActiveFault | null): void {
    const { world, clock } = this.#parts;
    if (!clock.setDrift(world.nowUs, driftPpm, fault)) return;
    this.#host?.moveTimers(() => {
      if (fault !== null) world.effect(fault);
    });
  }
}

function publishDeferred(incarnation: Incarnation): void {
  const { deferred = [] } = incarnation;
  incarnation.deferred = undefined;
  for (const publish of deferred) publish();
}
