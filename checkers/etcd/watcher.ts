/** A model of one watch on a stream, which checks each response that the watch receives against etcd's protocol. */
import type { EtcdCommandsMonitor } from "./commands-monitor.ts";
import { isSameChanges, isSameRecord, revisionsOf, type WatchedEvent } from "./evidence.ts";
import type { Change } from "./model.ts";
import { type Fields, numberOf, rangeOf } from "./requests.ts";

/** An upper bound on the encoded size of an event, not counting its keys and values. */
const EVENT_BYTES_MAX = 110;

export class Watcher {
  /** The first revision that has not been reported to the watch yet. */
  next: number;
  readonly request: Fields;
  readonly #store: EtcdCommandsMonitor;
  readonly #isWanted: (change: Change) => boolean;
  /** The events received so far in the fragments of an incomplete response. */
  #parts: readonly WatchedEvent[] = [];
  /** Scan position: no revision from `next` up to, but not including, this one has a change that matches the watch. */
  #scanned = 0;

  constructor(request: Fields, next: number, store: EtcdCommandsMonitor) {
    const isInRange = rangeOf({ key: "\0", ...request });
    const filters = (request["filters"] ?? []) as readonly string[];
    this.request = request;
    this.next = next;
    this.#store = store;
    this.#isWanted = ({ type, kv }) => isInRange(kv.key) && !filters.includes(`NO${type}`);
  }

  get isInResponse(): boolean {
    return this.#parts.length > 0;
  }

  /**
   * Returns the first revision up to `revision` with a matching change that was not sent yet, or null if there is none.
   */
  firstUnsentUpTo(revision: number): number | null {
    for (this.#scanned = Math.max(this.#scanned, this.next); this.#scanned <= revision; this.#scanned++)
      if (this.#wantedAt(this.#scanned).length > 0) return this.#scanned;
    return null;
  }

  /**
   * True if the watch starts after `revision + 1`. Reporting progress at `revision` would then be wrong, because a
   * client resumes right after the reported revision.
   */
  isAheadOf(revision: number): boolean {
    return numberOf(this.request["start_revision"]) > revision + 1;
  }

  /** Processes a progress notification. Returns a description of the violation, or null. */
  progress(revision: number): string | null {
    if (this.isAheadOf(revision)) return `was told of progress up to revision ${revision}, which is before its start`;
    const owed = this.firstUnsentUpTo(revision);
    this.next = Math.max(this.next, revision + 1);
    return owed === null ? null : `was told of progress up to revision ${revision} before it was sent revision ${owed}`;
  }

  /** Processes a response with events. Returns a description of the violation, or null. */
  take(events: readonly WatchedEvent[], isFragment: boolean, bytesMax: number): string | null {
    const bytes = events.reduce((sum, event) => sum + bytesOf(event), 0);
    const maySplit = this.request["fragment"] === true;
    if (isFragment && !maySplit) return "was sent a fragment, which it did not allow";
    if (maySplit && events.length > 1 && bytes > bytesMax)
      return `was sent more than ${bytesMax} bytes in one response`;
    const isContinued = this.isInResponse;
    const all = [...this.#parts, ...events];
    this.#parts = isFragment ? all : [];
    if (isFragment) return null;
    const totalBytes = all.reduce((sum, event) => sum + bytesOf(event) + EVENT_BYTES_MAX, 0);
    if (isContinued && totalBytes <= bytesMax) return "was sent fragments of a response that is short enough";
    return this.#checkRevisions(all) ?? this.#checkPrevious(all);
  }

  #checkRevisions(events: readonly WatchedEvent[]): string | null {
    for (const [revision, changes] of revisionsOf(events)) {
      if (revision < this.next) return `was sent revision ${revision}, but needs revision ${this.next} next`;
      const owed = this.firstUnsentUpTo(revision - 1);
      if (owed !== null) return `was sent revision ${revision}, but not revision ${owed}`;
      this.next = revision + 1;
      const wanted = this.#wantedAt(revision);
      // If a revision changes a key twice, a compaction at that revision keeps only the second change.
      const isThinned =
        revision <= this.#store.last.compacted && new Set(wanted.map(({ kv }) => kv.key)).size < wanted.length;
      if (!isThinned && !isSameChanges(changes, wanted)) return `was sent the wrong changes for revision ${revision}`;
    }
    return null;
  }

  #checkPrevious(events: readonly WatchedEvent[]): string | null {
    for (const { type, kv, previous } of events) {
      const before = kv.mod_revision - 1;
      const isAsked = this.request["prev_kv"] === true && !(type === "PUT" && kv.version === 1);
      const expected = isAsked ? this.#store.log.viewAt(before).get(kv.key) : null;
      const isRight =
        previous === null
          ? expected === null || before < this.#store.last.compacted
          : expected !== null && isSameRecord(expected, previous);
      if (!isRight) return `was sent a wrong previous value of ${kv.key} at revision ${kv.mod_revision}`;
    }
    return null;
  }

  #wantedAt(revision: number): readonly Change[] {
    return (this.#store.log.changesAt(revision) ?? []).filter(this.#isWanted);
  }
}

function bytesOf({ kv, previous }: WatchedEvent): number {
  return kv.key.length + kv.value.length + (previous === null ? 0 : previous.key.length + previous.value.length);
}
