/**
 * The world: one simulation. It owns true time, the event queue, the digest and everything that is drawn from the seed,
 * and implements the Kernel that clocks, network, disks and hosts share.
 *
 * A run is a sequence of events; an event belongs to one incarnation, or to the world itself (the test side). After an
 * event that may have left work in the engine's queues, `step` returns, so that the engine drains them before the next
 * one (runtime/engine/barrier.ts says how). Synchronous events run back to back.
 *
 * The file is longer than most because the loop and what it touches at every event belong together.
 */
import { Causes } from "./causes.ts";
import type { Observer, Topic } from "./channel.ts";
import { Digest } from "./digest.ts";
import type { DueTimer, Engine, HostGlobals } from "./engine.ts";
import { EventQueue, type QueuedEvent } from "./event-queue.ts";
import { FateLog } from "./fates.ts";
import { avalanche, type Hash64, hashText, keyed, scale } from "./hash.ts";
import { JOURNAL_STEP, type PlainData } from "./host.ts";
import {
  type ActiveFault,
  type Choice,
  type Consumer,
  type EventId,
  type DescribeWrite,
  type EventKind,
  type Incarnation,
  type Kernel,
  PURPOSE,
  type Schedule,
} from "./kernel.ts";
import type { Loop } from "./loops.ts";
import { ObservedChanges } from "./observed-changes.ts";
import { Properties } from "./properties.ts";
import { Random } from "./random.ts";
import { SlicedOrdinals, sliceAt } from "./slices.ts";
import { Tape, type TapeData, TIES } from "./tape.ts";
import type { TraceRecord } from "./trace.ts";

export type { Choice };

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
  readonly eventsMax?: number;
  readonly isTracing?: boolean;
  /** With `isTracing`, also records message contents. */
  readonly isTracingContents?: boolean;
  /** With `isTracingContents`, returns the source location that is sending a message. */
  readonly callSite?: () => string | undefined;
  /** With `isTracing`, decodes what is written to connections. */
  readonly describeWrite?: DescribeWrite | undefined;
  readonly isDeepChecking?: boolean;
};

/** Why `run` returned. */
export type Stop = "time" | "paused" | "idle" | "events-max";

/** A misuse of the simulator: a Host was called outside an event, or a `sync` handler was not synchronous. */
export class SimulationError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "SimulationError";
  }
}

type PointListener = (
  on: "disk" | "message" | "mark" | "state" | "observation" | "command" | "code",
  name: string,
  incarnation: Incarnation | null,
  sender?: string,
) => void;

/**
 * Synchronous events run back to back for at most this many, so that an endless chain still lets the engine breathe.
 */
const EVENTS_PER_STEP_MAX = 2048;

/** To go over all that is pending costs as much as some dozen events. */
const EVENTS_PER_INVARIANTS = 64;

const TEST_SIDE: EventKind = {
  name: "control",
  sync: false,
  run: (callback: () => void | Promise<void>) => callback(),
};

/** A line that a program wrote to its standard output or error. */
export type Print = {
  readonly timeUs: number;
  /** Null: the scenario's own code. */
  readonly host: string | null;
  readonly stream: "stdout" | "stderr";
  readonly text: string;
};

/** Lines kept of what programs print: enough to look at, and a bound on the memory of a run that prints in a loop. */
const PRINTS_MAX = 10_000;
/** Of each fault: a slow link makes a difference to every message. */
const EFFECTS_TRACED_MAX = 1_000;

export class World implements Kernel {
  nowUs = 0;
  eventCount = 0;
  /** `run` stops at this count. */
  eventsMax: number;
  readonly isTracing: boolean;
  readonly isTracingContents: boolean;
  readonly callSite: () => string | undefined;
  readonly describeWrite: DescribeWrite;
  readonly isDeepChecking: boolean;
  readonly tape: Tape | undefined;
  readonly fates: FateLog = new FateLog();
  readonly properties: Properties = new Properties();
  readonly traceRecords: TraceRecord[] = [];
  /** The first lines that programs printed. They are not part of the digest. */
  readonly prints: Print[] = [];
  /** The hash of each program that called `host.identify`, by name. */
  readonly programs: Map<string, string> = new Map();
  /** The loops of guests that never waited. */
  readonly loops: Loop[] = [];
  /** The number of the record whose observers are running, or 0. */
  observerCall = 0;
  #observerCalls = 0;
  /** Set by the owner of the run: the steps that make such a loop. Null: stuck guests are not looked for. */
  loopStepsMax: number | null = null;
  readonly digest: Digest = new Digest();
  readonly engine: Engine;
  /** Internal consistency checks, called periodically in deep-checking runs. Each throws on failure. */
  readonly invariants: (() => void)[] = [() => this.#queue.assertSound()];
  /** Set by the owner of the run: called for every named point, to fire triggers. */
  onPoint: PointListener | null = null;
  /** Set by the owner of the run: called when a program sets a timer. A guest's timers share one timer of its host. */
  onTimer: ((host: string, delayUs: number, isGuest: boolean) => void) | null = null;
  /** May wrap the callback of each new timer, to see when it fires. It must not change the simulation. */
  watchTimer: (<T>(delayUs: number, callback: () => T) => () => T) | null = null;
  /** Set by the owner of the run: called before timers of the running guest fire. */
  onDueTimers: ((timers: readonly DueTimer[]) => void) | null = null;
  /** Set by the owner of the run: learns which event schedules which. It must not touch the simulation. */
  follower: {
    journaled(step: unknown): void;
    scheduled(id: EventId, insteadOf?: EventId): void;
    dropped(id: EventId): void;
    began(id: EventId, owner: Incarnation | null): void;
  } | null = null;
  /** Makes every observation a point. Set it before the first boot: it gives all channels a subscriber. */
  hasObservationPoints = false;
  tap: Kernel["tap"];
  hasCommandPoints = false;
  hasCodePoints = false;
  /** Set these three before the first boot. */
  followsLinux = true;
  redisSeed: string | null;
  spreadsStalls = true;
  /** @deprecated False in repros of 0.6.0 and earlier. Seedbed asks sim/behaviours.ts instead. */
  hasFixes07 = true;
  isCopying = true;
  /** Set by the owner of the run: receives all output of programs, as it was written. */
  onPrint: ((stream: "stdout" | "stderr", text: string) => void) | null = null;
  /** Wraps an error thrown by an observer, which ends the run. */
  onObserverError: (kind: string, error: unknown) => Error = (_kind, error) =>
    error instanceof Error ? error : new Error(String(error));
  /** Set by the host layer: crashes a host after an error it did not catch. */
  onUncaught: (incarnation: Incarnation, error: unknown) => void = () => {};
  /** Set by the host layer: keeps what reaches a paused host until it is resumed. */
  onPaused: (event: QueuedEvent<EventKind, Incarnation | null>) => void = () => {};

  /** The state that the guarded globals use outside hosts: true time and a separate random stream. */
  readonly testSide: HostGlobals = {
    hostName: "the scenario",
    isTestSide: true,
    incarnation: 0,
    wallUs: () => this.epochUs + this.nowUs,
    monotonicUs: () => this.nowUs,
    uint32: () => this.stream("test-side").uint32(),
    after: (delayUs, callback) => {
      const id = this.schedule(this.nowUs + delayUs, callback);
      return { cancel: () => void this.cancel(id) };
    },
    print: (stream, text) => this.print(null, stream, text),
    uncaught: (error) => this.#failed(null, error),
  };
  /** True time zero on the clock of the test side, microseconds since 1970; set by the owner of the clocks. */
  epochUs = 0;

  #seedText: string;
  #seed: Hash64;
  readonly #queue: EventQueue<EventKind, Incarnation | null>;
  readonly #event: QueuedEvent<EventKind, Incarnation | null>;
  #current: Incarnation | null = null;
  #isInEvent = false;
  #needsBarrier = false;
  #isPauseAsked = false;
  /** No incarnation has blocked so far: then nobody has to look whether one does. */
  #hasBlocked = false;
  readonly #strategy: Strategy;
  #pctChangePoints: number[] = [];
  #pctChanges = 0;
  /** The change points of a tape are times, and not numbers of events. */
  #isPctTimed = false;
  readonly #choices: ReadonlyMap<string, number>;
  /** Addresses of choices that no draw has come to. */
  readonly #openChoices: Set<string>;
  #reseeds: Reseed[];
  readonly #sliced: SlicedOrdinals | null;
  readonly #streams: Map<string, Random> = new Map();
  readonly #consumers: Map<string, Consumer> = new Map();
  readonly #topics: Map<string, Topic> = new Map();
  /** Null: no trace is recorded. */
  readonly #causes: Causes | null;
  readonly #observedChanges: ObservedChanges | null;
  #fatal: Error | null = null;
  #claim: { readonly handler: string; readonly jobs: number } | null = null;

  constructor(options: WorldOptions) {
    this.redisSeed = options.seed;
    this.#seedText = options.seed;
    this.#seed = hashText(options.seed);
    this.engine = options.engine;
    this.isTracing = options.isTracing ?? false;
    this.isTracingContents = this.isTracing && (options.isTracingContents ?? false);
    this.callSite = options.callSite ?? (() => undefined);
    this.describeWrite = options.describeWrite ?? (() => null);
    this.#causes = this.isTracing ? new Causes() : null;
    this.#observedChanges = this.isTracing ? new ObservedChanges() : null;
    this.isDeepChecking = options.isDeepChecking ?? false;
    this.eventsMax = options.eventsMax ?? Number.POSITIVE_INFINITY;
    this.#strategy = options.strategy ?? "random";
    this.#choices = new Map((options.choices ?? []).map((choice) => [choice.at, choice.bits >>> 0]));
    this.#openChoices = new Set(this.#choices.keys());
    this.#reseeds = [...(options.reseeds ?? [])].sort((x, y) => x.atEvent - y.atEvent);
    this.tape = options.tape && new Tape(options.tape);
    this.#sliced = options.isSliced === true ? new SlicedOrdinals() : null;
    this.#queue = new EventQueue((tieKey, timeUs) => this.#tieOrder(tieKey, timeUs));
    this.#event = {
      timeUs: 0,
      tieKey: 0,
      sequence: 0,
      isSync: true,
      kind: TEST_SIDE,
      owner: null,
      a: null,
      b: null,
      // Last: it outgrows small integers, and V8 would then box the `id` of all literals of this size that begin with one.
      id: 0,
    };
    if (typeof this.#strategy === "object") this.#drawChangePoints(this.#strategy.pct);
  }

  // ---- Time and events ----

  /** Runs until true time `untilUs`, until `pause` is called in an event, or until nothing is left to run. */
  async run(untilUs: number): Promise<Stop> {
    let stop: Stop = "idle";
    this.#isPauseAsked = false;
    const stopWith = (why: Stop): false => {
      stop = why;
      this.engine.setCurrent(null);
      return false;
    };
    const step = (): boolean => {
      this.#leaveEvent();
      if (this.#fatal !== null) return false;
      if (this.isDeepChecking && this.eventCount % EVENTS_PER_INVARIANTS === 0)
        for (const check of this.invariants) check();
      for (let ran = 0; ran < EVENTS_PER_STEP_MAX; ran++) {
        if (this.#isPauseAsked) return stopWith("paused");
        const nextUs = this.#queue.nextTimeUs;
        if (nextUs > untilUs || nextUs === Number.POSITIVE_INFINITY) {
          if (untilUs !== Number.POSITIVE_INFINITY) this.nowUs = Math.max(this.nowUs, untilUs);
          return stopWith(nextUs === Number.POSITIVE_INFINITY ? "idle" : "time");
        }
        if (this.eventCount >= this.eventsMax) return stopWith("events-max");
        if (!this.#runNext()) return true;
      }
      // The last event was synchronous and is over: what the engine does in between must see its own clock.
      this.engine.setCurrent(null);
      return true;
    };
    // What else the process does (a loader's cache, the channel to the parent) belongs to no host, and is not a work
    // that an event left.
    await this.engine.drive(
      step,
      (error, rejected) => this.#stray(error, rejected),
      () => {
        this.#leaveEvent();
        this.engine.noteTime?.(this.nowUs);
      },
    );
    if (this.#fatal !== null) throw this.#fatal;
    return stop;
  }

  /** Makes `run` return after the current event. */
  pause(): void {
    this.#isPauseAsked = true;
  }

  /** True while an event runs or its continuations are being drained. */
  get isInEvent(): boolean {
    return this.#isInEvent;
  }

  /** The host whose event is running, unless it has crashed in that event. */
  get runningHost(): string | null {
    return this.#current?.isAlive ? this.#current.hostName : null;
  }

  get pendingEvents(): number {
    return this.#queue.size;
  }

  /** Schedules a callback outside any host. */
  schedule(timeUs: number, callback: () => void | Promise<void>): EventId {
    return this.at(timeUs, { owner: null, kind: TEST_SIDE, a: callback });
  }

  at(timeUs: number, { owner, kind, a, b, isSync = false, tieKey = 0 }: Schedule): EventId {
    if (!(timeUs >= this.nowUs && Number.isInteger(timeUs))) {
      const wrong = Number.isInteger(timeUs) ? `in the past: it is now ${this.nowUs} us` : "which is not an integer";
      throw new SimulationError(`${kind.name} was scheduled at ${timeUs} us, ${wrong}.`);
    }
    const host = owner === null ? 0 : owner.hostIndex + 1;
    const key = Math.imul(this.#hashOf(kind) ^ host, 0x9e3779b1) ^ tieKey;
    const id = this.#queue.push(timeUs, key, kind, owner, a, b, kind.sync ?? isSync);
    this.#causes?.scheduled(id, this.#isInEvent ? this.eventCount : 0);
    this.follower?.scheduled(id);
    return id;
  }

  cancel(id: EventId): boolean {
    this.#causes?.dropped(id);
    this.follower?.dropped(id);
    return this.#queue.cancel(id);
  }

  move(id: EventId, timeUs: number): EventId {
    this.#queue.move(id, Math.max(timeUs, this.nowUs));
    return id;
  }

  /** Reschedules, for the current time, an event that was deferred while its host was paused. */
  requeue(event: QueuedEvent<EventKind, Incarnation | null>): void {
    const { tieKey, kind, owner, a, b, isSync } = event;
    const id = this.#queue.push(this.nowUs, tieKey, kind, owner, a, b, isSync);
    this.follower?.scheduled(id, event.id);
    this.#causes?.dropped(event.id);
    this.#causes?.scheduled(id, this.#isInEvent ? this.eventCount : 0);
  }

  enter(incarnation: Incarnation): boolean {
    if (!incarnation.isAlive) return false;
    if (this.#current !== incarnation) {
      throw new SimulationError(
        `A Host call of ${incarnation.hostName} ran while no event of that host was running, at ${this.nowUs} us. ` +
          "Real I/O or a real timer leaked into the simulation: use host.net, host.disk and host.timers instead. " +
          "Or the test called the host's code directly: in a scripted() test, t.on(node, task) runs code on a host.",
      );
    }
    return true;
  }

  uncaught(incarnation: Incarnation, error: unknown, rejected?: Promise<unknown>): void {
    if (error instanceof SimulationError || isEngineLimit(error)) {
      this.#fatal ??= error;
      return;
    }
    if (!incarnation.isAlive) return;
    let unhandled = error;
    try {
      if (incarnation.onUncaught?.(error, rejected) === true) return;
    } catch (thrown) {
      unhandled = thrown;
    }
    // The handler may have ended the program.
    if (incarnation.isAlive) this.onUncaught(incarnation, unhandled);
  }

  requireBarrier(): void {
    this.#needsBarrier = true;
  }

  block(incarnation: Incarnation, forUs: number): void {
    incarnation.busyUntilUs = Math.max(incarnation.busyUntilUs ?? 0, this.nowUs) + forUs;
    this.#hasBlocked = true;
  }

  // ---- Outcomes and streams ----

  consumer(name: string): Consumer {
    let consumer = this.#consumers.get(name);
    if (consumer === undefined) {
      consumer = { name, ...hashText(name) };
      this.#consumers.set(name, consumer);
    }
    return consumer;
  }

  /** Returns the choices and reseeds that were never applied. */
  unused(): { readonly choices: readonly string[]; readonly reseeds: readonly number[] } {
    return { choices: [...this.#openChoices], reseeds: this.#reseeds.map(({ atEvent }) => atEvent) };
  }

  outcome(consumer: Consumer, ordinal: number, purpose: number): number {
    const number = this.#sliced?.of(this.nowUs, consumer, ordinal, purpose) ?? ordinal;
    const held = this.held(consumer, ordinal, purpose);
    if (held !== null) return held;
    const drawn = keyed(this.#seed, consumer, number, purpose);
    return this.tape === undefined ? drawn : this.tape.outcome(consumer.name, purpose, drawn, this.nowUs);
  }

  held(consumer: Consumer, ordinal: number, purpose: number): number | null {
    if (this.#choices.size === 0) return null;
    const at = addressOf(consumer, ordinal, purpose);
    this.#openChoices.delete(at);
    return this.#choices.get(at) ?? null;
  }

  noteFate(fault: ActiveFault, consumer: Consumer, ordinal: number, bits: number): void {
    this.fates.note(fault.index, { at: addressOf(consumer, ordinal, PURPOSE.netFate), bits });
  }

  chance(perMillion: number, consumer: Consumer, ordinal: number, purpose: number): boolean {
    if (perMillion <= 0) return false;
    return scale(this.outcome(consumer, ordinal, purpose), 1_000_000) < perMillion;
  }

  /** The named stream `<seed>/<name>`; the same object for the same name. */
  stream(name: string): Random {
    let stream = this.#streams.get(name);
    if (stream === undefined) {
      const sliceNow = this.#sliced === null ? null : () => sliceAt(this.nowUs);
      stream = new Random(this.#seedText, name, sliceNow, this.#tapeFilter(name));
      this.#streams.set(name, stream);
    }
    return stream;
  }

  // ---- Digest, trace, observation ----

  note(word: number): void {
    this.digest.word(word);
  }

  noteText(text: string): void {
    this.digest.text(text);
  }

  trace(action: string, host: string | null, data?: { readonly [key: string]: PlainData | undefined }): void {
    if (this.#causes === null) return;
    const cause = this.#causes.recorded(this.eventCount);
    const record = { event: this.eventCount, timeUs: this.nowUs, host, action };
    this.traceRecords.push(data === undefined ? { ...record, cause } : { ...record, data, cause });
  }

  bindContext<F extends (...args: never[]) => unknown>(callback: F): F {
    return this.engine.bindContext === undefined ? callback : this.engine.bindContext(callback);
  }

  /** Keeps what a program printed, line by line. */
  print(host: string | null, stream: "stdout" | "stderr", text: string): void {
    this.onPrint?.(stream, text);
    const isEnded = text.endsWith("\n");
    const lines = (isEnded ? text.slice(0, -1) : text).split("\n");
    for (const [i, line] of lines.entries()) {
      if (this.prints.length < PRINTS_MAX) this.prints.push({ timeUs: this.nowUs, host, stream, text: line });
      this.trace("host.print", host, {
        stream,
        text: line,
        ...(!isEnded && i === lines.length - 1 && { isPartial: true }),
      });
    }
  }

  effect(fault: ActiveFault): void {
    fault.effects++;
    if (fault.effects > EFFECTS_TRACED_MAX) return;
    this.trace("nemesis.effect", this.#current?.hostName ?? null, { fault: fault.index, kind: fault.kind });
  }

  mark(name: string): void {
    this.properties.mark(name);
    this.onPoint?.("mark", name, this.#current);
  }

  point(
    on: "disk" | "message" | "mark" | "state" | "command",
    name: string,
    incarnation: Incarnation | null,
    sender?: string,
  ): void {
    this.onPoint?.(on, name, incarnation, sender);
  }

  /** Calls back for every observation of the kind; observers must not touch the simulation. */
  onObservation(kind: string, observer: Observer): void {
    const topic = this.topic(kind);
    topic.observers.push(observer);
    topic.isHeard = true;
  }

  /** The topics that have observers. */
  observedTopics(): Topic[] {
    return [...this.#topics.values()].filter(({ observers }) => observers.length > 0);
  }

  /** The same object for the same kind. */
  topic(kind: string): Topic {
    let topic = this.#topics.get(kind);
    if (topic === undefined) {
      topic = { kind, observers: [], isHeard: this.isTracing, hasRecords: false };
      this.#topics.set(kind, topic);
    }
    return topic;
  }

  observe(incarnation: Incarnation, kind: string, data: () => unknown): void {
    if (kind === JOURNAL_STEP) this.follower?.journaled(data());
    if (kind === JOURNAL_STEP) return void this.tap?.("journal", incarnation.hostName, data());
    const topic = this.topic(kind);
    // A caller without types may pass the record itself, which must not fail only in the runs where someone listens.
    if (topic.isHeard) this.publish(incarnation, topic, typeof data === "function" ? data() : data);
    else if (this.hasObservationPoints) this.onPoint?.("observation", kind, incarnation);
  }

  publish(incarnation: Incarnation, topic: Topic, value: unknown): void {
    if (incarnation.deferred?.push(() => this.publish(incarnation, topic, value))) return;
    const { kind, observers } = topic;
    topic.hasRecords = true;
    const changes = this.#observedChanges?.of(incarnation, kind, value) ?? null;
    if (changes !== null) this.trace("host.observe", incarnation.hostName, changes);
    this.observerCall = ++this.#observerCalls;
    for (const observer of observers) {
      try {
        observer(incarnation.hostName, incarnation.number, value, incarnation.hostIndex);
      } catch (error) {
        // Its trouble is not the host's: thrown into the host's event, it would pass for an error that the host did not
        // catch.
        this.#fatal ??= this.onObserverError(kind, error);
      }
    }
    this.observerCall = 0;
    if (this.hasObservationPoints) this.onPoint?.("observation", kind, incarnation);
  }

  // ---- Inside ----

  /** Runs the next event; false when the engine must drain its queues before the one after. */
  #runNext(): boolean {
    const event = this.#event;
    if (this.#hasBlocked && this.#waitForThread()) return true;
    this.#queue.pop(event);
    const owner = event.owner;
    const kind = event.kind;
    if (owner !== null) {
      if (!owner.isAlive) {
        this.#causes?.dropped(event.id);
        return true;
      }
      if (owner.isPaused && kind.isKernelWork !== true) {
        this.onPaused({ ...event });
        return true;
      }
    }
    this.nowUs = event.timeUs;
    this.eventCount++;
    this.#causes?.began(this.eventCount, event.id);
    this.follower?.began(event.id, owner);
    if (this.#reseeds.length > 0 && this.#reseeds[0]!.atEvent <= this.eventCount) this.#reseed();
    const points = this.#pctChangePoints;
    if (points.length > 0 && points[0]! <= (this.#isPctTimed ? this.nowUs : this.eventCount)) this.#changePriorities();
    const digest = this.digest;
    digest.wide(event.timeUs);
    digest.word(this.#hashOf(kind) ^ (owner === null ? -1 : owner.hostIndex));
    return this.#execute(kind, owner, event.a, event.b, event.isSync);
  }

  /** Puts the next event off while the thread that it needs is taken. */
  #waitForThread(): boolean {
    const { nextOwner: owner, nextKind: kind } = this.#queue;
    const busyUntilUs = owner?.busyUntilUs ?? 0;
    if (busyUntilUs <= this.#queue.nextTimeUs || kind?.isKernelWork === true) return false;
    this.#queue.postponeNext(busyUntilUs);
    return true;
  }

  #execute(kind: EventKind, owner: Incarnation | null, a: unknown, b: unknown, isSync: boolean): boolean {
    this.#current = owner;
    this.#isInEvent = true;
    this.#needsBarrier = !isSync;
    this.engine.setCurrent(owner === null ? this.testSide : (owner.globals ?? null));
    const run = kind.run as (a: unknown, b: unknown) => void | Promise<void>;
    try {
      const result = run(a, b);
      // A handler in plain JavaScript may return anything in spite of its type.
      if (typeof result?.then === "function") this.#watch(owner, result);
    } catch (error) {
      this.#failed(owner, error);
    }
    if (this.#needsBarrier) return false;
    if (this.engine.jobCount !== null) {
      this.#claim = { handler: `${kind.name} of ${owner?.hostName ?? "the test side"}`, jobs: this.engine.jobCount() };
      return false;
    }
    // A context that an event entered must not be there in the next one.
    if (this.engine.usesContexts?.() === true) return false;
    this.#current = null;
    this.#isInEvent = false;
    return this.#fatal === null;
  }

  /** Separate from #execute, where the closure would cost every event an allocation. */
  #watch(owner: Incarnation | null, result: Promise<void>): void {
    result.then(undefined, (error: unknown) => this.#failed(owner, error));
  }

  /** The queues of the engine are empty: the last event is over. */
  #leaveEvent(): void {
    if (this.#claim !== null) this.#checkClaim(this.#claim);
    this.#current = null;
    this.#isInEvent = false;
    this.engine.setCurrent(null);
  }

  #checkClaim(claim: { readonly handler: string; readonly jobs: number }): void {
    this.#claim = null;
    if (this.engine.jobCount!() === claim.jobs) return;
    this.#fatal ??= new SimulationError(
      `${claim.handler} was registered as synchronous, but it left work in the engine's queues at ${this.nowUs} us. ` +
        "Remove `sync: true` from its registration, or settle no promise in it.",
    );
  }

  #failed(owner: Incarnation | null, error: unknown): void {
    if (owner === null) this.#fatal ??= error instanceof Error ? error : new Error(String(error));
    else this.uncaught(owner, error);
  }

  #stray(error: unknown, rejected?: Promise<unknown>): void {
    if (this.#current !== null) this.uncaught(this.#current, error, rejected);
    else this.#fatal ??= error instanceof Error ? error : new Error(String(error));
  }

  #hashOf(kind: EventKind): number {
    kind.hash ??= hashText(kind.name).lo | 0;
    return kind.hash;
  }

  #tieOrder(tieKey: number, timeUs: number): number {
    if (this.#strategy === "fifo") return 0;
    // Under PCT a consumer keeps its priority between change points, whatever the time.
    const ordinal = this.#strategy === "random" ? timeUs : this.#pctChanges;
    // Ties are frequent in large simulations: the name is only needed where a choice may hold the outcome.
    const name = this.#choices.size > 0 ? `tie/${tieKey}` : "";
    return this.outcome({ name, lo: tieKey, hi: avalanche(tieKey) }, ordinal, PURPOSE.tie);
  }

  /** Null unless the stream is that of a host's program, and the run has a tape. */
  #tapeFilter(stream: string): ((drawn: number) => number) | null {
    const host = this.tape && /^host\/(.+)\/\d+$/.exec(stream)?.[1];
    if (host === undefined) return null;
    const fresh = (generation: number, ordinal: number): number =>
      keyed(this.#seed, this.consumer(`tape/${host}/${generation}`), ordinal, PURPOSE.tape);
    return (drawn) => this.tape!.random(host, drawn, this.nowUs, fresh);
  }

  #drawChangePoints(pct: { readonly depth: number; readonly eventsExpected: number }): void {
    this.#isPctTimed = Boolean(this.tape?.changesUs);
    this.#pctChangePoints = this.tape?.changesUs ?? [];
    if (this.#isPctTimed) return;
    const consumer = this.consumer("pct");
    for (let i = 1; i < pct.depth; i++) {
      this.#pctChangePoints.push(1 + scale(this.outcome(consumer, i, PURPOSE.tie), pct.eventsExpected));
    }
    this.#pctChangePoints.sort((x, y) => x - y);
  }

  #changePriorities(): void {
    this.#pctChangePoints.shift();
    this.#pctChanges++;
    this.tape?.within(TIES, 0, this.nowUs, () => {});
    this.#queue.rebuild((tieKey, timeUs) => this.#tieOrder(tieKey, timeUs));
  }

  #reseed(): void {
    const { seed } = this.#reseeds.shift()!;
    this.tape?.reseed(seed);
    this.#seedText = seed;
    this.#seed = hashText(seed);
    for (const stream of this.#streams.values()) stream.reseed(seed);
    this.#queue.rebuild((tieKey, timeUs) => this.#tieOrder(tieKey, timeUs));
  }
}

function addressOf({ name }: Consumer, ordinal: number, purpose: number): string {
  return `${name}#${ordinal}:${purpose}`;
}

/** Stack overflow and exhausted memory are limits of the engine: they say nothing about the system. */
export function isEngineLimit(error: unknown): error is RangeError {
  return (
    error instanceof RangeError &&
    /call stack|Invalid (array|string|typed array) length|allocation failed/i.test(error.message)
  );
}
