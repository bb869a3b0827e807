/** A gateway instance's copy of the configuration, as of one revision of etcd. */
import type { Log } from "./options.ts";
import { HEAD, type Stored } from "./records.ts";
import { routesOf, type SpaceRoutes } from "./routing.ts";
import type { Change } from "./store.ts";
import { Waiting } from "./waiting.ts";

export class Cache {
  /** The cache has every change up to this revision, and no later one. */
  revision = 0;
  /** Lets callers wait for a condition on the cache. It is woken after every change. */
  readonly waiting: Waiting = new Waiting();
  readonly #records = new Map<string, Stored>();
  readonly #maxStaleMs: number;
  readonly #log: Log;
  /**
   * The routing tables, by space. They are rebuilt from the records on first use after a change, and are null until
   * then.
   */
  #routes: Map<string, SpaceRoutes> | null = null;
  #freshUntilMs = Number.NEGATIVE_INFINITY;

  constructor(maxStaleMs: number, log: Log) {
    this.#maxStaleMs = maxStaleMs;
    this.#log = log;
  }

  /** True if the cache is known to have every change that is older than `maxStaleMs`. */
  get isFresh(): boolean {
    return performance.now() < this.#freshUntilMs;
  }

  get records(): Stored[] {
    return [...this.#records.values()];
  }

  get malformed(): string[] {
    return this.records.flatMap(({ key, entry }) => (entry === null ? [key] : []));
  }

  space(name: string): SpaceRoutes | undefined {
    this.#routes ??= routesOf(this.records);
    return this.#routes.get(name);
  }

  /** Records that the cache has every change committed before `asOfMs`, a reading of `performance.now()`. */
  confirm(asOfMs: number): void {
    this.#freshUntilMs = asOfMs + this.#maxStaleMs;
  }

  /** Replaces the cache's contents with a complete list of the records at `revision`. */
  replace(records: readonly Stored[], revision: number): void {
    this.#records.clear();
    for (const stored of records) this.#put(stored);
    this.#advance(revision);
  }

  /** Applies changes, which must be whole revisions in order. Skips revisions that the cache already has. */
  apply(changes: readonly Change[]): void {
    let reached = this.revision;
    for (const { key, revision, stored } of changes) {
      if (revision <= this.revision) continue;
      if (stored === null) this.#records.delete(key);
      else if (key !== HEAD) this.#put(stored);
      reached = revision;
    }
    // Advance the revision only after the loop, because the changes of one transaction share a revision.
    this.#advance(reached);
  }

  #put(stored: Stored): void {
    this.#records.set(stored.key, stored);
    if (stored.entry === null) this.#log("error", "ignoring a malformed record", { key: stored.key });
  }

  #advance(revision: number): void {
    this.revision = revision;
    this.#routes = null;
    this.waiting.wake();
  }
}
