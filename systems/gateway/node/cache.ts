/** An instance's copy of the configuration, as of one revision of etcd. */
import type { Log } from "./options.ts";
import { HEAD, type Stored } from "./records.ts";
import { routesOf, type SpaceRoutes } from "./routing.ts";
import type { Change } from "./store.ts";
import { Waiting } from "./waiting.ts";

export class Cache {
  /** It has every change up to this revision, and no later one. */
  revision = 0;
  /** Woken after every change. */
  readonly waiting: Waiting = new Waiting();
  readonly #records = new Map<string, Stored>();
  readonly #maxStaleMs: number;
  readonly #log: Log;
  /** Derived from the records when it is first needed after a change. */
  #routes: Map<string, SpaceRoutes> | null = null;
  #freshUntilMs = Number.NEGATIVE_INFINITY;

  constructor(maxStaleMs: number, log: Log) {
    this.#maxStaleMs = maxStaleMs;
    this.#log = log;
  }

  /** Whether it has every change that is older than `maxStaleMs`. */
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

  /** Records that it has every change that was committed before this reading of `performance.now()`. */
  confirm(asOfMs: number): void {
    this.#freshUntilMs = asOfMs + this.#maxStaleMs;
  }

  /** Takes a complete list. Whatever is not in it has been deleted. */
  replace(records: readonly Stored[], revision: number): void {
    this.#records.clear();
    for (const stored of records) this.#put(stored);
    this.#advance(revision);
  }

  /** Takes the changes of whole revisions, in order, and skips the revisions that it has. */
  apply(changes: readonly Change[]): void {
    let reached = this.revision;
    for (const { key, revision, stored } of changes) {
      if (revision <= this.revision) continue;
      if (stored === null) this.#records.delete(key);
      else if (key !== HEAD) this.#put(stored);
      reached = revision;
    }
    // Only here, because the changes of a transaction share their revision.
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
