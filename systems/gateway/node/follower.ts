/** Keeps the cache equal to the store: lists it, watches it, and checks that the watch keeps up. */
import { messageOf } from "../../../runtime/real/errors.ts";
import type { Cache } from "./cache.ts";
import type { Log, Settings } from "./options.ts";
import type { Store } from "./store.ts";

const RETRY_MS_MIN = 50;
const RETRY_MS_MAX = 1_000;
const CHECKS_WITHIN_MAX_STALE = 4;
const CHECK_MS_MAX = 2_500;

export class Follower {
  readonly counts: { lists: number; resumes: number; compactions: number } = { lists: 0, resumes: 0, compactions: 0 };
  readonly #store: Store;
  readonly #cache: Cache;
  readonly #log: Log;
  readonly #lagMsMax: number;
  readonly #checkMs: number;
  /** The cluster whose history the cache follows; null if the cache needs a new list. */
  #cluster: string | null = null;
  /** Since the cache was last confirmed. */
  #failures = 0;
  #isStopped = false;

  constructor(store: Store, cache: Cache, settings: Settings, log: Log) {
    this.#store = store;
    this.#cache = cache;
    this.#log = log;
    this.#lagMsMax = settings.etcdTimeoutMs;
    this.#checkMs = Math.min(settings.maxStaleMs / CHECKS_WITHIN_MAX_STALE, CHECK_MS_MAX);
  }

  /** Resolves after `stop`, and never rejects. */
  async run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        if (this.#cluster === null) await this.#list();
        else this.counts.resumes++;
        await this.#watch();
      } catch (error) {
        if (this.#isStopped) return;
        if (this.#failures === 0) this.#log("warn", "cannot follow etcd", { error: messageOf(error) });
        const pauseMs = Math.min(RETRY_MS_MIN * 2 ** this.#failures++, RETRY_MS_MAX, this.#checkMs);
        await this.#cache.waiting.until(() => this.#isStopped, pauseMs);
      }
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#cache.waiting.wake();
  }

  async #list(): Promise<void> {
    const askedMs = performance.now();
    const { cluster, revision, records } = await this.#store.list();
    this.#cluster = cluster;
    this.#cache.replace(records, revision);
    this.#cache.confirm(askedMs);
    this.counts.lists++;
    this.#log("info", "read the configuration", { revision, records: records.length });
  }

  /** Resolves when the cache needs a new list, and rejects when the watch can be resumed. */
  async #watch(): Promise<void> {
    const cache = this.#cache;
    let failure: Error | null = null;
    const isOver = (): boolean => this.#isStopped || this.#cluster === null || failure !== null;
    // Not from the next revision: if etcd was compacted exactly there, it may leave out that revision's deletion.
    const watch = await this.#store.watch(cache.revision, {
      onChanges: (changes) => cache.apply(changes),
      onCompacted: () => {
        this.counts.compactions++;
        this.#cluster = null;
        cache.waiting.wake();
      },
      onBroken: (error) => {
        failure = error;
        cache.waiting.wake();
      },
    });
    try {
      // A broken connection, or a member that is cut off, looks the same as a configuration that nobody changes.
      while (!isOver()) {
        const askedMs = performance.now();
        const known = cache.revision;
        const { cluster, revision, head } = await this.#store.head();
        // etcd was restored from a backup.
        if (cluster !== this.#cluster || revision < known) this.#cluster = null;
        await cache.waiting.until(() => isOver() || cache.revision >= head, this.#lagMsMax);
        if (isOver()) break;
        if (cache.revision < head) failure = new Error(`the watch has not delivered revision ${head}`);
        else this.#confirm(askedMs);
        await cache.waiting.until(isOver, this.#checkMs);
      }
    } finally {
      watch.close(failure !== null);
    }
    if (failure !== null) throw failure;
  }

  #confirm(askedMs: number): void {
    this.#cache.confirm(askedMs);
    if (this.#failures > 0) this.#log("info", "following etcd again", { revision: this.#cache.revision });
    this.#failures = 0;
  }
}
