/**
 * Moves the databases' id counters (sequences), for real processes. A flow is replayed with the counters of the
 * prepared data, so that it gets the ids that it had when it was recorded. The counters then jump ahead, so that ids
 * differ between executions and are learned as noise.
 */
import type { Counts, Store } from "../../servers/store.ts";

export class Counters {
  readonly #all: { readonly store: Store; readonly initial: Counts; readonly highest: Map<string, bigint> }[] = [];

  /** Records the initial id counters of the stores. Call it while the data is still as it was before any flow. */
  async remember(stores: readonly Store[]): Promise<void> {
    for (const store of stores)
      if (store.counters) this.#all.push({ store, initial: await store.counters(), highest: new Map() });
  }

  async moveTo(target: "initial" | "highest"): Promise<void> {
    for (const each of this.#all) {
      const now = [...(await each.store.counters!())].filter(([name]) => each.initial.has(name));
      for (const [name, next] of now) if (next >= (each.highest.get(name) ?? next)) each.highest.set(name, next);
      const moved = now.filter(([name, next]) => next !== each[target].get(name));
      await each.store.setCounters!(new Map(moved.map(([name]) => [name, each[target].get(name)!])));
    }
  }
}
