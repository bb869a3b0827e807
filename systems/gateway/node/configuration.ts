/** Reads and changes the configuration in etcd. Every method reports a failure by rejecting with HttpError. */
import { messageOf } from "../../../runtime/real/errors.ts";
import { HttpError } from "../../kit/node/routes.ts";
import type { Cache } from "./cache.ts";
import { contentsOf, encode, keyOf, type Place, RECORD_BYTES_MAX } from "./records.ts";
import { checkCreate, checkDelete, checkUpdate, placeOfSpace } from "./rules.ts";
import type { Entry } from "./schemas.ts";
import type { Snapshot, Store } from "./store.ts";

/**
 * No attempt starts later than this after its request arrived, because the HTTP listener responds with 504 after 5 s.
 */
const ATTEMPTS_MS = 3_000;
/** Maximum time that a change waits to appear in this instance's cache, so that the client's next event sees it. */
const CACHE_WAIT_MS = 1_000;

export class Configuration {
  readonly #store: Store;
  readonly #cache: Cache;
  readonly #members: number;
  /**
   * The end of the queue of changes. An instance runs its changes one at a time, because concurrent ones would conflict
   * and retry.
   */
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor(store: Store, cache: Cache, members: number) {
    this.#store = store;
    this.#cache = cache;
    this.#members = members;
  }

  /** Reads keys from etcd. After a failure it tries each other etcd member once, until the time `untilMs`. */
  async read(keys: readonly string[], untilMs: number = performance.now() + ATTEMPTS_MS): Promise<Snapshot> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#store.read(keys);
      } catch (error) {
        if (attempt === this.#members || performance.now() > untilMs)
          throw new HttpError(503, `Nothing was changed, because etcd cannot be read: ${messageOf(error)}`);
      }
    }
  }

  /** Creates a record. Resolves with the revision of the change, as do `update` and `delete`. */
  create(place: Place, entry: Entry): Promise<number> {
    return this.#change(place, entry, (snapshot) => checkCreate(snapshot, place, entry));
  }

  update(place: Place, entry: Entry): Promise<number> {
    return this.#change(place, entry, (snapshot) => checkUpdate(snapshot, place, entry));
  }

  delete(place: Place): Promise<number> {
    return this.#change(place, null, (snapshot) => checkDelete(snapshot, place));
  }

  async #change(place: Place, entry: Entry | null, check: (snapshot: Snapshot) => void): Promise<number> {
    const value = entry === null ? null : encode(keyOf(place), entry.value);
    if (value !== null && value.length > RECORD_BYTES_MAX)
      throw new HttpError(413, `body: the record is larger than ${RECORD_BYTES_MAX} bytes.`);
    const untilMs = performance.now() + ATTEMPTS_MS;
    const change = this.#lastChange.then(() => this.#transact(place, value, check, untilMs));
    this.#lastChange = change.catch(() => undefined);
    const revision = await change;
    await this.#cache.waiting.until(() => this.#cache.revision >= revision, CACHE_WAIT_MS);
    return revision;
  }

  /**
   * Reads the space, validates the change, and commits it only if the configuration is still unchanged. Retries on a
   * conflict until `untilMs`.
   */
  async #transact(
    place: Place,
    value: Buffer | null,
    check: (snapshot: Snapshot) => void,
    untilMs: number,
  ): Promise<number> {
    while (performance.now() < untilMs) {
      const snapshot = await this.read([keyOf(placeOfSpace(place.space)), contentsOf(place.space)], untilMs);
      check(snapshot);
      const revision = await this.#store.commit(snapshot.head, keyOf(place), value).catch((error: unknown) => {
        throw new HttpError(504, `The change may or may not take effect: ${messageOf(error)}`);
      });
      if (revision !== null) return revision;
    }
    throw new HttpError(503, "Nothing was changed, because other changes took too long. Try again.");
  }
}
