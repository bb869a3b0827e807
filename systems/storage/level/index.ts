/** `seedbed/level`: both storage engines as abstract-level databases. See systems/storage/docs/engines.md. */
import type { AbstractDatabaseOptions, AbstractOpenOptions } from "abstract-level";
import { type Blink, type BlinkOptions, open as openBlink } from "../../blink/node/index.ts";
import { type Lsm, type LsmOptions, open as openLsm } from "../../lsm/node/index.ts";
import { StoreLevel, type View } from "./store-level.ts";

/** The options of abstract-level, plus the storage engine's own options in `engine`. */
export type LevelOptions<K, V, EngineOptions> = AbstractDatabaseOptions<K, V> &
  AbstractOpenOptions & { readonly engine?: EngineOptions };

function snapshotOf(lsm: Lsm): View {
  const snapshot = lsm.snapshot();
  return {
    get: (key) => lsm.get(key, { snapshot }),
    iterator: (range) => lsm.iterator(range, { snapshot }),
    release: () => snapshot.release(),
  };
}

export class LsmLevel<K = string, V = string> extends StoreLevel<Lsm, K, V> {
  constructor(location: string, options?: LevelOptions<K, V, LsmOptions>) {
    const { engine, ...rest } = options ?? {};
    super(location, { open: (directory) => openLsm(directory, engine), snapshot: snapshotOf }, rest);
  }
}

/** An abstract-level database on the B-link tree. It has no snapshots, so an iterator may see later writes. */
export class BlinkLevel<K = string, V = string> extends StoreLevel<Blink, K, V> {
  constructor(location: string, options?: LevelOptions<K, V, BlinkOptions>) {
    const { engine, ...rest } = options ?? {};
    super(location, { open: (directory) => openBlink(directory, engine), snapshot: null }, rest);
  }
}
