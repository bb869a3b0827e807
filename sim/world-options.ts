/** What the creator of a World gives it: the options that shape the simulation, and the hooks that follow it. */
import type { DueTimer, Engine } from "./engine.ts";
import type { QueuedEvent } from "./event-queue.ts";
import type { Choice, DescribeWrite, EventId, EventKind, Incarnation, Kernel } from "./kernel.ts";
import type { TapeData } from "./tape.ts";

/** Switches every stream and keyed outcome to another seed, starting at this event number. */
export type Reseed = { readonly atEvent: number; readonly seed: string };

/**
 * How events at the same time are ordered: by keyed outcome, by sequence, or by drawn priorities with change points
 * (PCT).
 */
export type Strategy =
  | "random"
  | "fifo"
  | { readonly pct: { readonly depth: number; readonly eventsExpected: number } };

export type WorldOptions = {
  readonly seed: string;
  readonly engine: Engine;
  readonly strategy?: Strategy;
  readonly choices?: readonly Choice[];
  readonly reseeds?: readonly Reseed[];
  /** Draws are numbered within slices of time (slices.ts). Default false. */
  readonly isSliced?: boolean;
  /** The outcomes of an earlier run, which are taken where they fit (tape.ts). */
  readonly tape?: TapeData | undefined;
  /** `run` stops after this many events. Default: no limit. */
  readonly eventsMax?: number;
  readonly isTracing?: boolean;
  /** With `isTracing`, also records message contents. */
  readonly isTracingContents?: boolean;
  /** With `isTracingContents`, returns the source location that is sending a message. */
  readonly callSite?: () => string | undefined;
  /** With `isTracing`, decodes what is written to connections. */
  readonly describeWrite?: DescribeWrite | undefined;
  readonly isDeepChecking?: boolean;
  /** The chance that this world copies data (`WorldConfig.isCopying`). Default: it copies, and draws nothing. */
  readonly copyingPerMillion?: number;
  /** See `WorldConfig.loopStepsMax`. Default: null. */
  readonly loopStepsMax?: number | null;
  readonly points?: Partial<OptionalPoints>;
  readonly hooks?: Partial<WorldHooks>;
  /** An object that carries behaviours (`carrying` in behaviours.ts). Default: every behaviour is on. */
  readonly behaviours?: object;
};

/**
 * A point is a named moment inside an event, at which a trigger can inject a fault. These kinds of points cost time,
 * so a world offers them only on request. Choose them before the first event.
 */
export type OptionalPoints = {
  /** Every observation is a point. This gives every channel a subscriber. */
  readonly hasObservationPoints: boolean;
  /** A command that is written to a connection is a point (net/commands.ts). */
  readonly hasCommandPoints: boolean;
  /** Programs can offer points in their own code (`HostGlobals.reach`). */
  readonly hasCodePoints: boolean;
};

/** The values that a world has derived from its options, for the parts of the simulation to read. */
export type WorldConfig = OptionalPoints & {
  /** `run` stops at this event count. */
  readonly eventsMax: number;
  /** The wall-clock time outside hosts at true time zero, in microseconds since 1970. */
  readonly epochUs: number;
  /** Datagrams and the data of file writes are copied at the call. Otherwise they are passed by reference. */
  readonly isCopying: boolean;
  /** A program that takes this many steps without waiting is reported in `loops`. Null turns the search off. */
  readonly loopStepsMax: number | null;
  /** The seed for choices that must be the same in every boot. A reseed does not change it. */
  readonly stableSeed: string;
};

/** `sender` is given for the arrival of a message. */
export type PointListener = (
  on: "disk" | "message" | "mark" | "state" | "observation" | "command" | "code",
  name: string,
  incarnation: Incarnation | null,
  sender?: string,
) => void;

/** Receives details that explanations need and the trace omits: a datagram, a connection's port or a journal's step. */
export type Tap = (what: "send" | "connect" | "journal", host: string, value: unknown) => void;

/** The hooks that `World.listen` can also add later. Only `onPoint` may change the simulation. */
export type WorldListeners = {
  /** Called at every point. The triggers of faults listen here. */
  readonly onPoint: PointListener | null;
  /** Called when a timer is set. `isMultiplexed` means that the program serves it, with others, from one host timer. */
  readonly onTimer: ((host: string, delayUs: number, isMultiplexed: boolean) => void) | null;
  /** Called before multiplexed timers of the running host fire. */
  readonly onDueTimers: ((timers: readonly DueTimer[]) => void) | null;
  /** May wrap the callback of each new host timer, to see when the timer fires. */
  readonly watchTimer: (<T>(delayUs: number, callback: () => T) => () => T) | null;
  /** Receives all output of programs, as it was written. */
  readonly onPrint: ((stream: "stdout" | "stderr", text: string) => void) | null;
  readonly tap: Tap | undefined;
};

/** Learns which event schedules which, and what each event writes to a journal. It must not change the simulation. */
export type EventFollower = {
  journaled(step: unknown): void;
  /** `insteadOf` is the event that was deferred during a pause, and that this event replaces. */
  scheduled(id: EventId, insteadOf?: EventId): void;
  dropped(id: EventId): void;
  began(id: EventId, owner: Incarnation | null): void;
};

export type WorldHooks = WorldListeners & {
  readonly follower: EventFollower | null;
  /** Turns what an observer has thrown into the error with which `run` rejects. */
  readonly onObserverError: (kind: string, error: unknown) => Error;
};

/** The world knows incarnations, but no machines. `Control` handles these two cases for it. */
export type HostHooks = {
  /** Crashes a host after an error that its program did not catch. */
  readonly onUncaught: (incarnation: Incarnation, error: unknown) => void;
  /** Keeps an event of a paused host, to pass it to `World.requeue` when the host resumes. */
  readonly onPaused: (event: QueuedEvent<EventKind, Incarnation | null>) => void;
};

/** What the owner of the hosts and their clocks gives a world. */
export type HostLayer = Partial<HostHooks & Pick<WorldConfig, "epochUs">>;

/** The members of `config` and `hooks` that the network and the disks use. */
export type KernelConfig = Partial<Pick<WorldConfig, "hasCommandPoints" | "isCopying">>;
export type KernelHooks = Partial<Pick<WorldHooks, "tap">>;

/** Returns a kernel's `config`. A program's own implementation of Kernel may have those members directly. */
export function configOf(kernel: Kernel): KernelConfig {
  return kernel.config ?? kernel;
}

/** Returns a kernel's `hooks`, in the same way as `configOf`. */
export function hooksOf(kernel: Kernel): KernelHooks {
  return kernel.hooks ?? kernel;
}

export const DEFAULT_HOOKS: WorldHooks & HostHooks = {
  onPoint: null,
  onTimer: null,
  onDueTimers: null,
  watchTimer: null,
  onPrint: null,
  tap: undefined,
  follower: null,
  onObserverError: (_kind, error) => (error instanceof Error ? error : new Error(String(error))),
  onUncaught: () => {},
  onPaused: () => {},
};

/** Returns listeners that call those of `first`, and then those of `second`. */
export function combineListeners(first: WorldListeners, second: Partial<WorldListeners>): WorldListeners {
  const inner = first.watchTimer;
  const outer = second.watchTimer;
  return {
    onPoint: inTurn(first.onPoint, second.onPoint),
    onTimer: inTurn(first.onTimer, second.onTimer),
    onDueTimers: inTurn(first.onDueTimers, second.onDueTimers),
    watchTimer: inner && outer ? (delayUs, callback) => outer(delayUs, inner(delayUs, callback)) : (outer ?? inner),
    onPrint: inTurn(first.onPrint, second.onPrint),
    tap: inTurn(first.tap ?? null, second.tap) ?? undefined,
  };
}

type Listener<Args extends unknown[]> = ((...args: Args) => void) | null;

function inTurn<Args extends unknown[]>(first: Listener<Args>, second: Listener<Args> | undefined): Listener<Args> {
  if (!first || !second) return second ?? first;
  return (...args) => {
    first(...args);
    second(...args);
  };
}
