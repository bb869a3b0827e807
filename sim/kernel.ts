/**
 * The kernel: what the parts of the simulated world (clocks, network, disk, hosts) share.
 *
 * World implements it. Everything that belongs to one message, one sector or one tie is a keyed outcome; everything
 * that happens is an event; every event has one owner.
 */
import type { HostGlobals } from "./engine.ts";
import type { Address, PlainData } from "./host.ts";
import type { Tape } from "./tape.ts";

/** One boot of a host. Its events are dropped after it ends, and deferred while it is paused. */
export type Incarnation = {
  readonly hostIndex: number;
  readonly hostName: string;
  readonly number: number;
  isAlive: boolean;
  isPaused: boolean;
  /** The true time until which a blocking call occupies its thread. Earlier events are deferred. */
  busyUntilUs?: number;
  /** Set during a pause that began inside a callback: the observations of the rest of that callback. */
  deferred?: (() => void)[] | undefined;
  /** It runs a Node or Go program, in a world that follows Linux. */
  followsLinux?: boolean;
  /** Called before an uncaught error crashes the program. Returning true prevents the crash. */
  onUncaught?: UncaughtHandler | null;
  /** Called on SIGTERM. Returns false if the program does not handle it. */
  onStop?: (() => boolean) | null;
  /** The state that the guarded globals use during this incarnation's events. */
  readonly globals?: HostGlobals;
};

/** `rejected` is the promise of an unhandled rejection; absent for a thrown error. */
export type UncaughtHandler = (error: unknown, rejected?: Promise<unknown>) => boolean;

/**
 * A kind of event. `run` must not throw for reasons of the simulator; what code under test throws is caught by the
 * kernel and crashes the owner. `sync` events, and the simulator's own hops, run without a barrier after them.
 */
export type EventKind = {
  readonly name: string;
  readonly run: (a: never, b: never) => void | Promise<void>;
  /** Null: decided for each event by the `isSync` that schedule was given. */
  readonly sync: boolean | null;
  /** Belongs to the operating system of the owner, not to its process: it also runs while the owner is paused. */
  readonly isKernelWork?: boolean;
  /**
   * The hash of the name, kept here by the kernel at first use: a pure function of it, so kinds may be shared by
   * worlds.
   */
  hash?: number;
};

export type EventId = number;

/** A pre-hashed name that keys outcomes, such as "net/n1>n2" or "disk/n1". */
export type Consumer = { readonly name: string; readonly lo: number; readonly hi: number };

/** Fixes one keyed outcome: its address and its 32-bit value. */
export type Choice = { readonly at: string; readonly bits: number };

/** An active fault. The component that observes an effect of it calls `kernel.effect`. */
export type ActiveFault = {
  readonly index: number;
  readonly kind: string;
  /** The number of observable effects so far. */
  effects: number;
};

/** An event to schedule. The simulator uses four sets of these fields: a fifth would make `at` megamorphic. */
export type Schedule = {
  /** Null: the world itself, or the test side. */
  readonly owner: Incarnation | null;
  readonly kind: EventKind;
  /** Handed to the kind's `run`. */
  readonly a?: unknown;
  readonly b?: unknown;
  /** For kinds whose `sync` is null. Default false. */
  readonly isSync?: boolean;
  /** Distinguishes events of the same owner and kind when ordering ties. Default: 0. */
  readonly tieKey?: number;
};

/** For the trace: the messages that a write completes, or null. Both ends of a connection have the same `id`. */
export type DescribeWrite = (
  id: string,
  from: Address,
  bytes: Uint8Array,
  hasContents?: boolean,
) => { readonly [key: string]: PlainData } | null;

export type Kernel = {
  /** True time, whole microseconds. */
  readonly nowUs: number;
  /** Events run so far. */
  readonly eventCount: number;

  /**
   * Schedules an event at an integer number of microseconds, not before nowUs. Events of one owner, kind and tieKey at
   * the same time run in the order they were scheduled; all others at that time in an order that the seed decides.
   */
  at(timeUs: number, event: Schedule): EventId;
  /** Removes a pending event; false when it has run or was removed before. */
  cancel(id: EventId): boolean;
  /** Moves a pending event to another time, keeping its place among equals. Returns its id. */
  move(id: EventId, timeUs: number): EventId;

  /**
   * Called by every Host method. Returns false if the incarnation has ended, in which case the call must do nothing.
   * Throws if no event of this incarnation is running, which means that real I/O has leaked in.
   */
  enter(incarnation: Incarnation): boolean;
  /** Records an error that code under test did not catch, and crashes its host. */
  uncaught(incarnation: Incarnation, error: unknown): void;
  /** Requests a barrier after the current event, which was scheduled as synchronous but settles a promise. */
  requireBarrier(): void;
  /** Blocks the incarnation's thread for this long after the current event, deferring its other events. */
  block(incarnation: Incarnation, forUs: number): void;

  /** Binds the callback to the current async context; see `Engine.bindContext`. */
  bindContext<F extends (...args: never[]) => unknown>(callback: F): F;

  /** Only in a run whose input has a tape. */
  readonly tape?: Tape | undefined;
  consumer(name: string): Consumer;
  /** Returns 32 uniform bits that depend only on (seed, consumer, ordinal, purpose). `choices` can override them. */
  outcome(consumer: Consumer, ordinal: number, purpose: number): number;
  /** Returns the bits that a choice fixes at this address, or null. */
  held(consumer: Consumer, ordinal: number, purpose: number): number | null;
  /** Notes what a fault did to a packet, as the choice that would do the same (fates.ts). */
  noteFate(fault: ActiveFault, consumer: Consumer, ordinal: number, bits: number): void;
  /** True with the given probability, by the keyed outcome. */
  chance(perMillion: number, consumer: Consumer, ordinal: number, purpose: number): boolean;

  /** Mixes one 32-bit integer into the digest of the run. */
  note(word: number): void;
  /** Mixes a string (its UTF-16 units) into the digest of the run. */
  noteText(text: string): void;
  /** True when the full trace is recorded: build trace data only then. */
  readonly isTracing: boolean;
  /** True if the trace also records message contents. */
  readonly isTracingContents: boolean;
  /** File and line of the code under test that is running, for the trace; undefined where that is not known. */
  readonly callSite: () => string | undefined;
  readonly describeWrite?: DescribeWrite;
  /** Gets what an explanation needs and a trace lacks: a whole datagram, the port of a `connect`, a journal's step. */
  readonly tap?: ((what: "send" | "connect" | "journal", host: string, value: unknown) => void) | undefined;
  trace(action: string, host: string | null, data?: { readonly [key: string]: PlainData | undefined }): void;

  /** Records that a fault made an observed difference. */
  effect(fault: ActiveFault): void;
  mark(name: string): void;
  /** Offers a point to the `when` triggers of the plan; they may crash the host at once. A message has a sender. */
  point(
    on: "disk" | "message" | "mark" | "state" | "command",
    name: string,
    incarnation: Incarnation | null,
    sender?: string,
  ): void;
  /** Whether the points of sim/net/commands.ts are offered. Naming them costs time, so most runs do without. */
  readonly hasCommandPoints?: boolean;
  /** The disks and sockets of guests behave as on Linux. Otherwise they behave as in 0.4.0, for its repros. */
  readonly followsLinux?: boolean;
  /** @deprecated False in repros of 0.6.0 and earlier. Seedbed asks sim/behaviours.ts instead. */
  readonly hasFixes07?: boolean;
  /** Datagrams and the data of file writes are copied at the call. Otherwise they are passed by reference. */
  readonly isCopying?: boolean;
  /** True in the sampled runs that check the sizes that codecs declare, and the claims of synchronous handlers. */
  readonly isDeepChecking: boolean;
};

/** Purposes of keyed outcomes: one number for each use, never renumbered (seeds would change their meaning). */
export const PURPOSE = {
  tie: 1,
  netLoss: 10,
  netDuplicate: 11,
  netReorder: 12,
  netReorderDelay: 13,
  netCorrupt: 14,
  netCorruptBits: 15,
  netLatency: 16,
  netLatencyTail: 17,
  netDuplicateLatency: 18,
  netCapacity: 19,
  netSegment: 20,
  netReset: 21,
  netDelay: 22,
  netDelayTail: 23,
  netDelayOdds: 24,
  netDuplicateTail: 25,
  netFate: 26,
  netDuplicateDelay: 27,
  netPort: 28,
  netLastWrites: 29,
  diskLatency: 40,
  diskSectorFate: 41,
  diskSectorTear: 42,
  diskNameFate: 43,
  diskEio: 44,
  diskRot: 45,
  diskRotBit: 46,
  diskLatent: 47,
  diskMisdirect: 48,
  diskMisdirectTarget: 49,
  diskPhantom: 50,
  diskShortRead: 51,
  diskStall: 52,
  diskFailedSync: 53,
  diskLostSync: 54,
  diskTornByte: 55,
  diskSlow: 56,
  diskInService: 57,
  diskLengthFate: 58,
  diskMood: 59,
  diskLatencyTail: 60,
  diskPick: 61,
  diskNameMood: 62,
  diskShortPrefix: 63,
  diskGarbage: 64,
  diskListing: 65,
  buggifySite: 80,
  buggifyVisit: 81,
  clock: 90,
  clockResolution: 91,
  copying: 95,
  nemesisPick: 100,
  tape: 110,
} as const;
