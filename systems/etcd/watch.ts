/**
 * Watches deliver every change to a key range from a given revision on, in order and exactly once. The changes of one
 * revision are delivered together.
 *
 * A watcher's only progress state is the next revision that it needs. Unsent events are read from the store, not
 * buffered. So a watcher that starts in the past, or whose member has installed a snapshot, needs no special handling.
 */
import type { Work } from "./engine.ts";
import { isInRange, type KeyRange } from "./key-index.ts";
import { type Event, headerAt, make, type Message } from "./messages.ts";
import type { Mvcc } from "./mvcc.ts";
import { encode } from "./protobuf.ts";

type WatchResponse = Message<"WatchResponse">;
type CreateRequest = Message<"WatchCreateRequest">;

type Watcher = {
  readonly id: number;
  readonly range: KeyRange;
  readonly request: CreateRequest;
  /** The first revision that has not been sent to this watcher. */
  next: number;
};

export type WatchOptions = {
  /** Maximum size of a response. A larger one is split into fragments, if the client allows that. */
  readonly responseBytesMax: number;
  /**
   * Approximate number of events that a lagging watcher is sent in each call of `settle`, so that other work runs in
   * between. A progress request gets its response only once no watcher of the stream lags.
   */
  readonly eventsPerTurn: number;
};

/** The watchers of one connection. */
export class WatchStream {
  readonly #mvcc: Mvcc;
  readonly #options: WatchOptions;
  readonly #send: (response: WatchResponse) => boolean;
  readonly #watchers: Map<number, Watcher> = new Map();
  #nextId = 0;
  /** True while the connection's send buffer is full. Events are not buffered meanwhile: they stay in the store. */
  #isFull = false;
  #isProgressDue = false;

  /** If `send` returns false, the stream sends no more events until `resume` is called. */
  constructor(mvcc: Mvcc, options: WatchOptions, send: (response: WatchResponse) => boolean) {
    this.#mvcc = mvcc;
    this.#options = options;
    this.#send = send;
  }

  *request({ create_request: create, cancel_request: cancel, progress_request }: Message<"WatchRequest">): Work<void> {
    if (create !== null) yield* this.#create(create);
    else if (cancel !== null) {
      if (this.#watchers.delete(cancel.watch_id)) this.#answer({ watch_id: cancel.watch_id, canceled: true });
    } else if (progress_request !== null) {
      this.#isProgressDue = true;
      yield* this.settle();
    }
  }

  *#create(request: CreateRequest): Work<void> {
    const { range_end, start_revision: start, watch_id } = request;
    const key = request.key === "" ? "\0" : request.key;
    const reason = this.#refusalOf({ key, range_end }, watch_id);
    if (reason !== null) {
      this.#answer({ watch_id: -1, created: true, canceled: true, cancel_reason: reason });
      return;
    }
    while (this.#watchers.has(this.#nextId)) this.#nextId += 1;
    const id = watch_id === 0 ? this.#nextId++ : watch_id;
    const next = start > 0 ? start : this.#mvcc.revision + 1;
    this.#watchers.set(id, { id, range: { key, range_end }, request, next });
    this.#answer({ watch_id: id, created: true });
    yield* this.settle();
  }

  #refusalOf({ key, range_end }: KeyRange, id: number): string | null {
    if (range_end !== "" && range_end !== "\0" && range_end <= key) return "mvcc: watcher range is empty";
    return id !== 0 && this.#watchers.has(id) ? "mvcc: duplicate watch ID provided on the WatchStream" : null;
  }

  /** Sends each lagging watcher its next batch of events. Call it after each change, and periodically. */
  *settle(): Work<void> {
    const watchers = [...this.#watchers.values()];
    for (const watcher of watchers) if (!this.#isFull && this.#isBehind(watcher)) yield* this.#advance(watcher);
    // Report progress only after all events are sent, because a client may resume after the reported revision.
    const isBehind = watchers.some((watcher) => this.#isBehind(watcher));
    if (this.#isFull || isBehind || !this.#isProgressDue) return;
    if (watchers.some((watcher) => this.#isAhead(watcher))) return;
    this.#isProgressDue = false;
    this.#answer({ watch_id: -1 });
  }

  /** Resumes sending. Call it when the connection has drained. */
  *resume(): Work<void> {
    this.#isFull = false;
    yield* this.settle();
  }

  #isBehind({ id, next }: Watcher): boolean {
    return next <= this.#mvcc.revision && this.#watchers.has(id);
  }

  /**
   * True if the watcher starts beyond this member's next revision. It gets no progress report, because its client would
   * go back to the reported revision (etcd-io/etcd#20221).
   */
  #isAhead({ next }: Watcher): boolean {
    return next > this.#mvcc.revision + 1;
  }

  /** Sends a progress notification to each caught-up watcher that set `progress_notify`. */
  *notifyProgress(): Work<void> {
    yield* this.settle();
    if (this.#isFull) return;
    for (const watcher of this.#watchers.values())
      if (watcher.request.progress_notify && !this.#isBehind(watcher) && !this.#isAhead(watcher))
        this.#answer({ watch_id: watcher.id });
  }

  *#advance(watcher: Watcher): Work<void> {
    const { id, range, request } = watcher;
    const { compacted, revision } = this.#mvcc;
    if (watcher.next < compacted) {
      this.#watchers.delete(id);
      // As in etcd, the revision in the header of this cancellation is not meaningful.
      const header = make("ResponseHeader");
      this.#answer({ header, watch_id: id, canceled: true, compact_revision: compacted });
      return;
    }
    const events = yield* this.#mvcc.events(watcher.next, revision, this.#options.eventsPerTurn);
    // The batch consists of whole revisions, so continue after its last one. Every event has a `kv`.
    watcher.next = events.length === 0 ? revision + 1 : events.at(-1)!.kv!.mod_revision + 1;
    const wanted = events.filter(({ type, kv }) => {
      const isFiltered = request.filters.includes(type === "PUT" ? "NOPUT" : "NODELETE");
      return kv !== null && isInRange(kv.key, range) && !isFiltered;
    });
    if (wanted.length === 0) return;
    this.#sendEvents(watcher, request.prev_kv ? yield* this.#withPrevious(wanted) : wanted);
  }

  *#withPrevious(events: readonly Event[]): Work<readonly Event[]> {
    const complete: Event[] = [];
    for (const event of events) {
      const { key, mod_revision: revision, version } = event.kv!; // every event has a `kv`
      const isCreated = event.type === "PUT" && version === 1;
      // There is no previous value if the event created the key, or if the previous revision is compacted.
      if (isCreated || revision - 1 < this.#mvcc.compacted) complete.push(event);
      else {
        const { kvs } = yield* this.#mvcc.range({ key, range_end: "" }, { revision: revision - 1 });
        complete.push({ ...event, prev_kv: kvs[0] ?? null });
      }
    }
    return complete;
  }

  #sendEvents({ id, request }: Watcher, events: readonly Event[]): void {
    let part: Event[] = [];
    let bytes = 0;
    for (const event of events) {
      const size = request.fragment ? encode("Event", event).length : 0;
      if (part.length > 0 && bytes + size > this.#options.responseBytesMax) {
        this.#answer({ watch_id: id, events: part, fragment: true });
        [part, bytes] = [[], 0];
      }
      part.push(event);
      bytes += size;
    }
    this.#answer({ watch_id: id, events: part });
  }

  #answer(fields: Partial<WatchResponse>): void {
    const header = headerAt(this.#mvcc.revision);
    if (!this.#send(make("WatchResponse", { header, ...fields }))) this.#isFull = true;
  }
}
