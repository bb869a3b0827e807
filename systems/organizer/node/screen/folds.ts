/** The set of collapsed notes. It is local to one device, so it is stored next to the change log but never synced. */
import type { Store } from "../../../storage/store.ts";
import type { NoteId } from "../../change.ts";

const PREFIX = "fold/";

export class Folds {
  readonly #ids: Set<NoteId> = new Set();
  readonly #store: Store;
  /** Incremented whenever a note is collapsed or expanded, so that cached rows can be invalidated. */
  version = 0;

  private constructor(store: Store) {
    this.#store = store;
  }

  static async load(store: Store): Promise<Folds> {
    const folds = new Folds(store);
    for await (const [key] of store.iterator({ gte: PREFIX, lt: `${PREFIX}~` }))
      folds.#ids.add(Buffer.from(key).toString("latin1", PREFIX.length));
    return folds;
  }

  has(id: NoteId): boolean {
    return this.#ids.has(id);
  }

  set(id: NoteId, isFolded: boolean): void {
    if (isFolded === this.has(id)) return;
    if (isFolded) this.#ids.add(id);
    else this.#ids.delete(id);
    this.version += 1;
    // Ignore a write error here: it stops the store, so the next change to a note reports it.
    this.#store.write([{ key: PREFIX + id, value: isFolded ? "" : null }]).catch(() => undefined);
  }
}
