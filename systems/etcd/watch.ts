/**
 * Watches: every change of a range of keys from a revision on, in order, each once, the changes of one revision
 * together.
 *
 * A watcher is the revision that it needs next, and nothing else that could be lost: what it has not been sent is read
 * from the store. So one that comes late, or whose member has jumped ahead by a snapshot, goes on as any other does.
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
  /** The first revision that it has not seen. */
  next: number;
};

export type WatchOptions = {
  /** Events of one revision that are longer are sent in parts, if the client allows it. */
  readonly responseBytesMax: number;
  /**
   * One that is behind is sent about this many at each call of `settle`, so that others are served in between. Progress is
   * told once nobody is behind.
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
  /** The connection takes no more for now. Nothing piles up: what is not sent stays in the store. */
  #isFull = false;
  #owesProgress = false;

  /** `send` returns false when nothing more should be sent until `resume`. */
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
      this.#owesProgress = true;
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

  /** Sends every watcher what it has not seen, or a part of it. To be called after each change, and now and then. */
  *settle(): Work<void> {
    const watchers = [...this.#watchers.values()];
    for (const watcher of watchers) if (!this.#isFull && this.#isBehind(watcher)) yield* this.#advance(watcher);
    // Whoever hears of a revision may go on after it: so it is told last.
    const isBehind = watchers.some((watcher) => this.#isBehind(watcher));
    if (this.#isFull || isBehind || !this.#owesProgress) return;
    if (watchers.some((watcher) => this.#isAhead(watcher))) return;
    this.#owesProgress = false;
    this.#answer({ watch_id: -1 });
  }

  /** The connection takes more again. */
  *resume(): Work<void> {
    this.#isFull = false;
    yield* this.settle();
  }

  #isBehind({ id, next }: Watcher): boolean {
    return next <= this.#mvcc.revision && this.#watchers.has(id);
  }

  /** Its client has seen more than this member has, and would go back to a reported revision (etcd-io/etcd#20221). */
  #isAhead({ next }: Watcher): boolean {
    return next > this.#mvcc.revision + 1;
  }

  /** Tells those who asked for it up to where they have seen everything. */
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
      // As in etcd, the revision of this header says nothing.
      const header = make("ResponseHeader");
      this.#answer({ header, watch_id: id, canceled: true, compact_revision: compacted });
      return;
    }
    const events = yield* this.#mvcc.events(watcher.next, revision, this.#options.eventsPerTurn);
    // Events come in whole revisions, and all have a record.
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
      const { key, mod_revision: revision, version } = event.kv!; // all events have one
      const isCreated = event.type === "PUT" && version === 1;
      // What was before may be compacted: then there is no telling.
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
