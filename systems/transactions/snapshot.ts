/**
 * A coordinator's reads at one timestamp. A read may find an uncertain version: one above the timestamp that may have
 * been committed before the snapshot was taken. The snapshot then refreshes its earlier reads and moves up to that
 * version.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { KEY_BYTES_MAX, keyBefore, type Span } from "../ranges/keys.ts";
import type { Cancellation } from "./cancellation.ts";
import { type Coordinator, observeStep, type WaitDeadline } from "./coordinator.ts";
import { TransactionRetryError } from "./errors.ts";
import type { Blocker, Entry, Observation, Response } from "./protocol.ts";
import { ReadSet } from "./read-set.ts";
import { groupBlockers, push } from "./recovery.ts";
import { expected, scatter, send } from "./scatter.ts";

export type Reading = { readonly span: Span; readonly entriesMax: number; readonly isBackward: boolean };

export type Page = Extract<Response, { kind: "entries" }>;

/**
 * Maximum number of node clock readings, and of pending transactions, that a snapshot remembers. Forgetting one affects
 * only performance.
 */
const REMEMBERED_MAX = 1_024;

export class Snapshot {
  readonly #coordinator: Coordinator;
  /**
   * The end of the uncertainty interval: no version above this timestamp was committed before the snapshot was taken.
   */
  readonly #limit: Timestamp;
  readonly #reads: ReadSet;
  readonly #log: ReadSet | undefined;
  readonly #observations: Observation[] = [];
  /** Transactions that were pending after the snapshot was taken, with the lowest timestamp at which each can commit. */
  readonly #pending = new Map<Bytes, Timestamp>();
  #timestamp: Timestamp;
  #advancing: Promise<void> | null = null;

  /** Takes a snapshot at the current time. If `log` is given, every span read is also added to it. */
  constructor(coordinator: Coordinator, log?: ReadSet) {
    const { clock } = coordinator.router;
    this.#coordinator = coordinator;
    this.#log = log;
    this.#timestamp = clock.now();
    this.#limit = clock.upperBound();
    this.#reads = new ReadSet(coordinator.limits.readBytesMax);
    coordinator.open?.noteSnapshot(coordinator.self, this.#limit);
    observeStep(coordinator, { kind: "snapshot", timestamp: this.#timestamp, limit: this.#limit });
  }

  get timestamp(): Timestamp {
    return this.#timestamp;
  }

  /** Returns the key spans read so far, in ascending order. */
  spans(): Span[] {
    return this.#reads.spans();
  }

  /** Reads a non-empty span, one range after another. Several reads may run concurrently. */
  async read({ span, entriesMax, isBackward }: Reading, deadline: WaitDeadline): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (let rest: Span | null = span; rest !== null && entries.length < entriesMax; ) {
      const page = await this.readPage({ span: rest, entriesMax: entriesMax - entries.length, isBackward }, deadline);
      entries.push(...page.entries);
      rest = restOf(rest, page.span, isBackward);
    }
    return entries;
  }

  /**
   * Moves the snapshot up to `timestamp`. Rejects with TransactionRetryError if anything read so far has changed by
   * then.
   */
  async advance(timestamp: Timestamp, deadline: WaitDeadline): Promise<void> {
    const { router } = this.#coordinator;
    await scatter(
      router,
      this.spans(),
      ({ start }) => start,
      (key, spans) => this.#refresh(key, spans, timestamp, deadline),
    );
    router.clock.update(timestamp);
    this.#timestamp = timestamp;
    observeStep(this.#coordinator, { kind: "advance", timestamp });
  }

  /**
   * Takes over reads that another transaction made at or after `from`, and checks that they are still valid. Must be
   * called before this snapshot's own reads. Rejects with TransactionRetryError if any has changed.
   */
  adopt(spans: readonly Span[], from: Timestamp, deadline: WaitDeadline): Promise<void> {
    const timestamp = this.#timestamp;
    this.#timestamp = from;
    for (const span of spans) this.#reads.add(span);
    return this.advance(timestamp, deadline);
  }

  /**
   * Reads the first page of a non-empty span. `signal` cancels waits for a response or another transaction, but not a
   * move of the snapshot's timestamp.
   */
  async readPage(reading: Reading, deadline: WaitDeadline, signal?: Cancellation): Promise<Page> {
    const { router, self } = this.#coordinator;
    const wait = <T>(work: Promise<T>): Promise<T> => signal?.interrupt(work) ?? work;
    for (; ; deadline.check()) {
      while (this.#advancing !== null) await this.#advancing;
      signal?.check();
      const timestamp = this.#timestamp;
      const sent = send(router, firstKeyOf(reading), {
        kind: "read",
        txn: self.id,
        span: reading.span,
        entriesMax: reading.entriesMax,
        isBackward: reading.isBackward,
        timestamp,
        limit: this.#limit,
        observations: [...this.#observations],
        skipped: this.#pendingAbove(timestamp),
      });
      const response = await wait(sent);
      if (response.kind === "refused") throw new TransactionRetryError(response.reason);
      if (response.kind === "entries" || response.kind === "uncertain") this.#remember(response.observation);
      // Retry if a concurrent read is moving or has moved the snapshot, because its refresh does not cover this read.
      if (this.#advancing !== null || this.#timestamp !== timestamp) continue;
      if (response.kind === "blocked") await wait(this.#clearBlockers(response.blockers, timestamp, deadline));
      else if (response.kind === "uncertain") await this.#leaveUncertainty(response.timestamp, deadline);
      else return this.#accept(expected(response, "entries"));
    }
  }

  #accept(page: Page): Page {
    this.#reads.add(page.span);
    this.#log?.add(page.span);
    observeStep(this.#coordinator, { kind: "read", span: page.span, timestamp: this.#timestamp });
    return page;
  }

  /**
   * Moves the snapshot up to an uncertain version's timestamp. If that fails, `#advancing` stays set, so that all other
   * reads fail too.
   */
  #leaveUncertainty(timestamp: Timestamp, deadline: WaitDeadline): Promise<void> {
    this.#coordinator.host.mark("txn.uncertain");
    this.#advancing = this.advance(timestamp, deadline).then(() => {
      this.#advancing = null;
    });
    return this.#advancing;
  }

  /**
   * Refreshes the spans in the range that holds `key`, and returns the spans or parts of spans that lie in later
   * ranges.
   */
  async #refresh(key: Bytes, spans: readonly Span[], timestamp: Timestamp, deadline: WaitDeadline): Promise<Span[]> {
    const { router, self } = this.#coordinator;
    const from = this.#timestamp;
    for (; ; deadline.check()) {
      const skipped = this.#pendingAbove(timestamp);
      const response = await send(router, key, { kind: "refresh", txn: self.id, spans, from, timestamp, skipped });
      if (response.kind === "refused") throw new TransactionRetryError(response.reason);
      if (response.kind !== "blocked") return beyond(spans, expected(response, "done").end);
      await this.#clearBlockers(response.blockers, timestamp, deadline);
    }
  }

  /**
   * Clears intents that block a read: resolves them if their transactions have ended, or pushes those above
   * `timestamp`. Backs off if an intent still blocks.
   */
  async #clearBlockers(blockers: readonly Blocker[], timestamp: Timestamp, deadline: WaitDeadline): Promise<void> {
    const { router, self } = this.#coordinator;
    const cleared = groupBlockers(blockers).map(async (blocking) => {
      // Do not push the owner of an intent in the uncertainty interval: that intent matters only if it has already
      // committed.
      const lowest = await push(router, blocking, blocking.timestamp > timestamp ? null : self, timestamp + 1);
      if (lowest === null) return true;
      if (this.#pending.size === REMEMBERED_MAX) this.#pending.clear();
      this.#pending.set(blocking.owner.id, lowest);
      return lowest > timestamp;
    });
    if ((await Promise.all(cleared)).includes(false)) await deadline.pause();
  }

  #pendingAbove(timestamp: Timestamp): Bytes[] {
    if (this.#pending.size === 0) return [];
    return [...this.#pending].filter(([, lowest]) => lowest > timestamp).map(([id]) => id);
  }

  #remember(observation: Observation): void {
    const known = this.#observations;
    if (known.length < REMEMBERED_MAX && !known.some(({ node }) => node === observation.node)) known.push(observation);
  }
}

/** Returns the rest of `span` after its first part, `read`, has been read. Returns null if nothing is left. */
export function restOf(span: Span, read: Span, isBackward: boolean): Span | null {
  if (isBackward) return read.start === span.start ? null : { start: span.start, end: read.start };
  return read.end === span.end ? null : { start: read.end!, end: span.end };
}

function firstKeyOf({ span, isBackward }: Reading): Bytes {
  if (!isBackward) return span.start;
  return span.end === null ? "\xff".repeat(KEY_BYTES_MAX) : keyBefore(span.end);
}

function beyond(spans: readonly Span[], bound: Bytes | null): Span[] {
  if (bound === null) return [];
  const left = spans.filter(({ end }) => end === null || end > bound);
  return left.map(({ start, end }) => ({ start: start > bound ? start : bound, end }));
}
