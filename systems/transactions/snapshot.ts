/**
 * A coordinator's reads at one timestamp. If a range holds a version that is above the timestamp but may have been
 * committed before the snapshot was taken, the snapshot refreshes its earlier reads and moves up to that version.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { KEY_BYTES_MAX, keyBefore, type Span } from "../ranges/keys.ts";
import type { Cancellation } from "./cancellation.ts";
import { type Coordinator, observeStep, type Patience } from "./coordinator.ts";
import { TransactionRetryError } from "./errors.ts";
import type { Blocker, Entry, Observation, Response } from "./protocol.ts";
import { ReadSet } from "./read-set.ts";
import { obstaclesOf, push } from "./recovery.ts";
import { expected, scatter, send } from "./scatter.ts";

export type Reading = { readonly span: Span; readonly entriesMax: number; readonly isBackward: boolean };

export type Page = Extract<Response, { kind: "entries" }>;

/** Of the nodes and of the pending transactions that a snapshot remembers. Forgetting one costs only time. */
const REMEMBERED_MAX = 1_024;

export class Snapshot {
  readonly #coordinator: Coordinator;
  /** No version above it was committed before the snapshot was taken. */
  readonly #limit: Timestamp;
  readonly #reads: ReadSet;
  readonly #log: ReadSet | undefined;
  readonly #observations: Observation[] = [];
  /** Transactions that were pending after the snapshot was taken, with the lowest timestamp at which each can commit. */
  readonly #pending = new Map<Bytes, Timestamp>();
  #timestamp: Timestamp;
  #advancing: Promise<void> | null = null;

  /** Its reads are also added to `log`. */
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

  /** What has been read, in ascending order. */
  spans(): Span[] {
    return this.#reads.spans();
  }

  /** Reads a span that is not empty, range after range. Several reads may run at once. */
  async read({ span, entriesMax, isBackward }: Reading, patience: Patience): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (let rest: Span | null = span; rest !== null && entries.length < entriesMax; ) {
      const page = await this.readPage({ span: rest, entriesMax: entriesMax - entries.length, isBackward }, patience);
      entries.push(...page.entries);
      rest = restOf(rest, page.span, isBackward);
    }
    return entries;
  }

  /** Moves the snapshot up. Rejects with TransactionRetryError if anything that it has read differs there. */
  async advance(timestamp: Timestamp, patience: Patience): Promise<void> {
    const { router } = this.#coordinator;
    await scatter(
      router,
      this.spans(),
      ({ start }) => start,
      (key, spans) => this.#refresh(key, spans, timestamp, patience),
    );
    router.clock.update(timestamp);
    this.#timestamp = timestamp;
    observeStep(this.#coordinator, { kind: "advance", timestamp });
  }

  /** Takes over reads that were made since `from`, before any of its own. Rejects as `advance` does. */
  adopt(spans: readonly Span[], from: Timestamp, patience: Patience): Promise<void> {
    const timestamp = this.#timestamp;
    this.#timestamp = from;
    for (const span of spans) this.#reads.add(span);
    return this.advance(timestamp, patience);
  }

  /** Reads the first part of a span that is not empty. `signal` ends the waits that leave the snapshot as it is. */
  async readPage(reading: Reading, patience: Patience, signal?: Cancellation): Promise<Page> {
    const { router, self } = this.#coordinator;
    const wait = <T>(work: Promise<T>): Promise<T> => signal?.interrupt(work) ?? work;
    for (; ; patience.check()) {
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
      // Another read is moving the snapshot, and its refresh does not cover this one.
      if (this.#advancing !== null || this.#timestamp !== timestamp) continue;
      if (response.kind === "blocked") await wait(this.#getPast(response.blockers, timestamp, patience));
      else if (response.kind === "uncertain") await this.#leaveUncertainty(response.timestamp, patience);
      else return this.#accept(expected(response, "entries"));
    }
  }

  #accept(page: Page): Page {
    this.#reads.add(page.span);
    this.#log?.add(page.span);
    observeStep(this.#coordinator, { kind: "read", span: page.span, timestamp: this.#timestamp });
    return page;
  }

  /** After a failure `#advancing` stays, so that every other read fails too. */
  #leaveUncertainty(timestamp: Timestamp, patience: Patience): Promise<void> {
    this.#coordinator.host.mark("txn.uncertain");
    this.#advancing = this.advance(timestamp, patience).then(() => {
      this.#advancing = null;
    });
    return this.#advancing;
  }

  /** Returns the spans, or parts of them, that lie beyond the range of `key`. */
  async #refresh(key: Bytes, spans: readonly Span[], timestamp: Timestamp, patience: Patience): Promise<Span[]> {
    const { router, self } = this.#coordinator;
    const from = this.#timestamp;
    for (; ; patience.check()) {
      const skipped = this.#pendingAbove(timestamp);
      const response = await send(router, key, { kind: "refresh", txn: self.id, spans, from, timestamp, skipped });
      if (response.kind === "refused") throw new TransactionRetryError(response.reason);
      if (response.kind !== "blocked") return beyond(spans, expected(response, "done").end);
      await this.#getPast(response.blockers, timestamp, patience);
    }
  }

  /** Resolves the intents, or pushes their owners above `timestamp`, or else pauses. */
  async #getPast(blockers: readonly Blocker[], timestamp: Timestamp, patience: Patience): Promise<void> {
    const { router, self } = this.#coordinator;
    const cleared = obstaclesOf(blockers).map(async (obstacle) => {
      // An intent in the uncertainty interval matters only if it has committed already.
      const lowest = await push(router, obstacle, obstacle.timestamp > timestamp ? null : self, timestamp + 1);
      if (lowest === null) return true;
      if (this.#pending.size === REMEMBERED_MAX) this.#pending.clear();
      this.#pending.set(obstacle.owner.id, lowest);
      return lowest > timestamp;
    });
    if ((await Promise.all(cleared)).includes(false)) await patience.pause();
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

/** What is left of a span after its first part has been read, if anything. */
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
