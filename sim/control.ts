/**
 * The test's interface to a simulation. It creates, crashes and restarts hosts, injects faults and inspects durable
 * state. Code under test never has access to it.
 *
 * Faults take effect immediately. Inject them between `run` calls, in an `after` callback, or from a trigger.
 */
import { HostClock, type WallFault, WALL_OFFSET_US_MAX } from "./clock.ts";
import { HostDisk, type HostDiskOptions } from "./disk/host-disk.ts";
import type { QueuedEvent } from "./event-queue.ts";
import type { Address, Program } from "./host.ts";
import { scale } from "./hash.ts";
import { type ActiveFault, type EventKind, type Incarnation, PURPOSE } from "./kernel.ts";
import { type LifecycleChange, Machine, type MachineState } from "./machine.ts";
import { Network, type NetworkOptions } from "./net/network.ts";
import type { Random } from "./random.ts";
import { type Stop, World, type WorldOptions } from "./world.ts";

export type ControlOptions = WorldOptions & {
  readonly clocks?: {
    /** The wall-clock time at the start of the run, in microseconds since 1970. */
    readonly epochUs?: number;
    /** The value of a host's monotonic clock at each boot. Default: 0. */
    readonly bootUs?: number;
    /** The maximum initial offset of a host's wall clock, in either direction. */
    readonly wallOffsetUsMax?: number;
    /** The declared bound on clock drift (rho), in parts per million. Each host gets a constant drift within it. */
    readonly driftPpmMax?: number;
    /**
     * The declared bound on the difference between any two wall clocks. It replaces `wallOffsetUsMax`, and limits all
     * faults except `clock-offset`. Default: none.
     */
    readonly offsetUsMax?: number;
  };
  readonly network?: NetworkOptions;
  readonly disk?: HostDiskOptions;
  /** Allows `host.buggify` to return true. */
  readonly isBuggified?: boolean;
  /**
   * The delay before a process that exited or crashed is restarted. The delay grows after repeated crashes during
   * loading. Null, the default, leaves the process down.
   */
  readonly supervisorDelayUs?: number | null;
};

export type HostSpec = {
  readonly name: string;
  readonly program: Program;
  /**
   * The old version of the program, for upgrade tests. The host boots it instead of `program` until `Machine.install`
   * selects the new version.
   */
  readonly oldProgram?: Program | undefined;
  /** The groups, such as racks or zones, that this host belongs to. A group's members can fail together. */
  readonly groups?: readonly string[];
  /** If false, the process is never restarted automatically. */
  readonly isSupervised?: boolean;
  /** An existing host whose clock, disk, ports and network faults this host shares, as processes of one machine do. */
  readonly sharesWith?: Machine | undefined;
  /** True for a child process or thread of a program. Its exit is its parent's concern, and is not recorded. */
  readonly isChild?: boolean;
};

/** The default wall-clock time at the start of a run, in microseconds since 1970. */
export const EPOCH_US = 1_700_000_000_000_000;

export type Exit = {
  readonly host: string;
  readonly timeUs: number;
  readonly reason?: string;
  /** The first line of the uncaught error, if there was one. */
  readonly error?: string;
};

const EXITS_MAX = 10_000;

/** Creates hosts, injects faults and runs a simulation. See docs/simulation/simulation.md. */
export class Control {
  /** The first 10,000 times that a program exited or crashed by itself. An exit after SIGTERM does not count. */
  readonly exits: Exit[] = [];
  readonly world: World;
  readonly network: Network;
  readonly #options: ControlOptions;
  readonly #machines: Machine[] = [];
  readonly #byName: Map<string, Machine> = new Map();
  readonly #supervised: Set<Machine> = new Set();
  readonly #lifecycleListeners: ((host: string, change: LifecycleChange) => void)[] = [];
  #isSupervising = true;

  /** Hosts with undetectable disk damage. Everything that they send is dropped for the rest of the run. */
  readonly quarantined: Set<string> = new Set();

  constructor(options: ControlOptions) {
    const offsetUsMax = options.clocks?.offsetUsMax;
    if (offsetUsMax !== undefined && !(Number.isSafeInteger(offsetUsMax) && offsetUsMax >= 0))
      throw new RangeError(`offsetUsMax must be an integer from 0, not ${offsetUsMax}`);
    this.#options = options;
    this.world = new World(options, {
      epochUs: options.clocks?.epochUs ?? EPOCH_US,
      // These are bound methods because V8 may allocate a function literal in the old generation. Such a function would
      // keep the whole run alive until the next full garbage collection.
      onUncaught: this.#crash.bind(this),
      onPaused: this.#park.bind(this),
    });
    this.network = new Network(this.world, options.network);
    this.world.invariants.push(() => this.network.assertSound());
  }

  get nowUs(): number {
    return this.world.nowUs;
  }

  /** Returns the named random stream, for use by the test. */
  random(name: string): Random {
    return this.world.stream(name);
  }

  /** Runs the simulation until true time `untilUs`, which is not a duration: a time in the past runs nothing. */
  run(untilUs: number): Promise<Stop> {
    return this.world.run(untilUs);
  }

  /** Adds a machine without booting it. Throws RangeError if the name is taken. */
  addHost(spec: HostSpec): Machine {
    if (this.#byName.has(spec.name)) throw new RangeError(`there is a host ${JSON.stringify(spec.name)} already`);
    const { clocks } = this.#options;
    const driftPpmMax = clocks?.driftPpmMax ?? 200;
    const consumer = this.world.consumer(`clock/${spec.name}`);
    const within = (bound: number, ordinal: number): number =>
      scale(this.world.outcome(consumer, ordinal, PURPOSE.clock), 2 * bound + 1) - bound;
    const { offsetUsMax, wallOffsetUsMax = WALL_OFFSET_US_MAX } = clocks ?? {};
    const { sharesWith, isChild } = spec;
    const clock = new HostClock(
      {
        bootUs: clocks?.bootUs ?? 0,
        epochUs: clocks?.epochUs ?? EPOCH_US,
        wallOffsetUs: offsetUsMax === undefined ? within(wallOffsetUsMax, 0) : offsetInBand(offsetUsMax, within),
        offsetUsMax,
        driftPpm: within(driftPpmMax, 1),
      },
      (fault) => this.world.effect(fault),
    );
    const index = this.#machines.length;
    const machine = new Machine({
      index,
      name: spec.name,
      program: spec.program,
      oldProgram: spec.oldProgram,
      groups: spec.groups ?? [],
      sharesWith,
      isChild,
      clock: sharesWith?.clock ?? clock,
      disk: new HostDisk(this.world, spec.name, this.#options.disk, sharesWith?.disk),
      network: this.network,
      world: this.world,
      hasHost: (name) => this.#byName.has(name),
      driftPpmMax,
      offsetUsMax,
      isBuggified: this.#options.isBuggified ?? false,
      onExit: (reason, isAsked) => this.#exited(machine, reason, isAsked),
      onChange: (change) => {
        for (const listener of this.#lifecycleListeners) listener(spec.name, change);
      },
    });
    this.#machines.push(machine);
    this.#byName.set(spec.name, machine);
    if (spec.isSupervised !== false) this.#supervised.add(machine);
    return machine;
  }

  get hosts(): readonly Machine[] {
    return this.#machines;
  }

  /** Returns the machine with this name. Throws RangeError if there is none. */
  host(name: string): Machine {
    const machine = this.#byName.get(name);
    if (machine === undefined) {
      const known = this.#machines.map((other) => other.name).join(", ");
      throw new RangeError(`there is no host ${JSON.stringify(name)} (hosts are ${known})`);
    }
    return machine;
  }

  /**
   * Calls `listener` when a machine boots, stops, pauses, resumes or is wiped. The listener must not change the
   * simulation.
   */
  onLifecycle(listener: (host: string, change: LifecycleChange) => void): void {
    this.#lifecycleListeners.push(listener);
  }

  stateOf(name: string): MachineState {
    return this.host(name).state;
  }

  /** Boots a machine. The program sees `isClusterFirst` in `host.boot`. */
  boot(name: string, isClusterFirst = false): void {
    this.host(name).boot(isClusterFirst);
  }

  kill(name: string, reason = "kill"): boolean {
    return this.host(name).end("kill", reason);
  }

  /** Sends SIGTERM, so that the program can shut down gracefully; see `Machine.stop`. */
  stop(name: string): boolean {
    return this.host(name).stop();
  }

  powerLoss(name: string, reason = "power loss"): boolean {
    return this.host(name).end("power-loss", reason);
  }

  restart(name: string): void {
    const machine = this.host(name);
    machine.end("kill", "restart");
    machine.boot(false);
  }

  pause(name: string): boolean {
    return this.host(name).pause();
  }

  resume(name: string): boolean {
    return this.host(name).resume();
  }

  /** Cuts the power and erases the disk. The host keeps its name and address. */
  wipe(name: string): void {
    const machine = this.host(name);
    machine.end("power-loss", "wipe");
    machine.wipe();
  }

  /** Returns the machines that are members of the named group. */
  group(name: string): readonly Machine[] {
    return this.#machines.filter((machine) => machine.groups.includes(name));
  }

  /** Starts a wall-clock fault, and returns a function that ends it. */
  addWallFault(name: string, spec: WallFault): () => void {
    return this.host(name).clock.addWallFault(this.nowUs, spec);
  }

  /** Sets a host's clock drift. Null restores its original drift. */
  setDrift(name: string, driftPpm: number | null, fault: ActiveFault | null): void {
    this.host(name).setDrift(driftPpm, fault);
  }

  /** Schedules a callback after `delayUs` of true time, outside any host. */
  after(delayUs: number, callback: () => void): { cancel(): void } {
    const id = this.world.schedule(this.nowUs + delayUs, callback);
    return { cancel: () => void this.world.cancel(id) };
  }

  /** Set to false to stop restarting processes automatically, for example at the end of a run. */
  set isSupervising(value: boolean) {
    this.#isSupervising = value;
  }

  /** Returns the files that are guaranteed to survive a power loss now. */
  durableView(name: string): ReturnType<HostDisk["durableView"]> {
    return this.host(name).disk.durableView();
  }

  address(name: string, port: number): Address {
    return { host: this.host(name).name, port };
  }

  /** Queues an event of a paused host until the host resumes. */
  #park(event: QueuedEvent<EventKind, Incarnation | null>): void {
    const machine = this.#machines[event.owner!.hostIndex]!;
    if (!machine.park(event)) this.world.mark("host.parked-overflow");
  }

  /** Kills the running program of a host after an error that it did not catch, and records the error. */
  #crash(incarnation: Incarnation, error: unknown): void {
    const { world } = this;
    const name = error instanceof Error ? error.name : typeof error;
    world.noteText(name);
    const text = error instanceof Error ? (error.stack ?? `${error.name}: ${error.message}`) : String(error);
    const machine = this.#machines[incarnation.hostIndex]!;
    const crash = (): void => {
      const event = { timeUs: world.nowUs, eventIndex: world.eventCount };
      const isRefusal = machine.crashes.mayRefuse();
      if (!isRefusal)
        world.properties.recordUncaught({ host: machine.name, incarnation: incarnation.number, ...event, error: text });
      machine.end("kill", `uncaught ${name}`, { error: text.split("\n", 1)[0]!, ...(isRefusal && { isRefusal }) });
      this.#exited(machine, `uncaught ${name}`, false, text);
    };
    if (machine.sharing?.delaysCrash(crash) !== true) crash();
  }

  /** Records that a program has ended, and schedules its restart. `isAsked` is true for an exit after SIGTERM. */
  #exited(machine: Machine, reason: string, isAsked: boolean, uncaught?: string): void {
    if (machine.isChild) return;
    if (!isAsked) machine.crashes.exited(reason, uncaught, machine.output);
    const error = uncaught === undefined ? {} : { error: uncaught.split("\n", 1)[0]! };
    if (!isAsked && this.exits.length < EXITS_MAX)
      this.exits.push({ host: machine.name, timeUs: this.nowUs, reason, ...error });
    const delayUs = this.#options.supervisorDelayUs ?? null;
    if (delayUs === null || !this.#isSupervising || !this.#supervised.has(machine)) return;
    const incarnation = machine.incarnationNumber;
    machine.awaitsRestart = true;
    this.world.schedule(this.nowUs + machine.crashes.restartDelayUs(delayUs), () => {
      // If a fault has booted the machine in the meantime, or holds it down, the supervisor leaves it alone.
      if (
        this.#isSupervising &&
        machine.state === "down" &&
        machine.incarnationNumber === incarnation &&
        !machine.isHeldDown
      ) {
        machine.boot(false, true);
      }
    });
  }
}

/**
 * Draws a clock's initial offset within a band around true time. A third of the clocks start near each edge of the
 * band, because most bugs show only when two clocks differ by almost the whole bound.
 */
function offsetInBand(widthUs: number, within: (bound: number, ordinal: number) => number): number {
  const halfUs = Math.floor(widthUs / 2);
  const side = within(1, 2);
  return side === 0 ? within(halfUs, 0) : side * (halfUs - Math.abs(within(Math.floor(halfUs / 10), 0)));
}
