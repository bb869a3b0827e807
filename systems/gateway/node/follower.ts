/** Keeps the cache in sync with etcd: lists the records, watches for changes, and checks that the watch keeps up. */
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
  /** The id of the etcd cluster that the cache was loaded from, or null if the cache must be loaded again. */
  #cluster: string | null = null;
  /** The number of failures since the cache was last confirmed to be current. */
  #failures = 0;
  #isStopped = false;

  constructor(store: Store, cache: Cache, settings: Settings, log: Log) {
    this.#store = store;
    this.#cache = cache;
    this.#log = log;
    this.#lagMsMax = settings.etcdTimeoutMs;
    this.#checkMs = Math.min(settings.maxStaleMs / CHECKS_WITHIN_MAX_STALE, CHECK_MS_MAX);
  }

  /** Keeps the cache in sync, and retries after failures. Resolves after `stop`, and never rejects. */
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

  /**
   * Watches for changes. Resolves when the cache must be loaded again or after `stop`. Rejects if the watch failed but
   * can be resumed.
   */
  async #watch(): Promise<void> {
    const cache = this.#cache;
    let failure: Error | null = null;
    const isOver = (): boolean => this.#isStopped || this.#cluster === null || failure !== null;
    // Start at the cache's revision, not the next one. If etcd was compacted exactly at the start revision, it may omit
    // a deletion there.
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
      // Poll the last change's revision, because a dead connection or a partitioned member looks just like an unchanged
      // configuration.
      while (!isOver()) {
        const askedMs = performance.now();
        const known = cache.revision;
        const { cluster, revision, head } = await this.#store.head();
        // Another cluster id or a lower revision means that etcd was restored from a backup, so load the cache again.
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
