/**
 * Adapts the on-disk store to Raft's durable state machine. It publishes "etcd.image" observations, as images.ts does.
 *
 * Changes stay in memory until the next snapshot, which writes them atomically with their log index. Hashes, backups
 * and snapshots for other members are read from a snapshot of the LSM tree, concurrently with other requests.
 */
import { DiskError, type Host } from "../../../sim/host.ts";
import { orExit } from "../../kit/files.ts";
import type { DurableMachine, IncomingImage } from "../../raft/durable-machine.ts";
import { markerAt } from "../../raft/stored-state.ts";
import { StorageError } from "../../storage/store.ts";
import { imageOf } from "../backup.ts";
import type { Work } from "../engine.ts";
import { summaryOf } from "../images.ts";
import type { Replica } from "../replica.ts";
import type { Store } from "../store.ts";
import type { Database } from "./database.ts";
import { removeCurrent } from "./directory.ts";
import { isDamage, type StoreDisk } from "./disk.ts";
import type { StoredEngine } from "./engine.ts";

/**
 * Returns a handler that exits the program when the store's files fail. If `isRepaired` is set and the store is
 * damaged, it first discards the store, so that the next boot fetches it from a peer.
 */
export function exitOnFailure(host: Host, isRepaired: boolean): (error: unknown) => Promise<never> {
  return async (error) => {
    if (!(error instanceof StorageError || error instanceof DiskError)) throw error;
    if (isDamage(error) && isRepaired) await orExit(host, () => removeCurrent(host));
    host.mark("etcd.store-failed");
    host.exit(`The store on disk failed: ${(error as Error).message}`);
    return await new Promise<never>(() => undefined);
  };
}

export function* loadStore(engine: StoredEngine, database: Database, store: Store): Work<void> {
  yield () => engine.load(database);
  yield* store.restore();
}

export function storedMachine(host: Host, disk: StoreDisk, replica: Replica, store: Store): DurableMachine {
  const { engine } = disk;
  const fail = exitOnFailure(host, false);
  // Report the log index in place of a snapshot's checksum, since it identifies the state just as well.
  const observe = (position: Uint8Array | null, isRestored: boolean): void => {
    if (position === null) return;
    host.observe("etcd.image", () => {
      const { index } = markerAt(position)!;
      return { checksum: index, index, state: summaryOf(store), isRestored };
    });
  };
  const load = async (database: Database): Promise<void> => {
    await replica.replace(loadStore(engine, database, store));
    observe(database.head.position, true);
  };
  const receive = (): IncomingImage & { install(position: Uint8Array | null): Promise<void> } => {
    const incoming = disk.receive();
    return {
      write: (bytes) => incoming.write(bytes).catch(fail),
      install: async (position: Uint8Array | null) => {
        const { database, done } = await incoming.commit(position).catch(fail);
        await load(database).catch(fail);
        done();
      },
      discard: () => incoming.discard(),
    };
  };
  return {
    apply: (entry) => replica.apply(entry),
    open: async () => {
      try {
        const database = await disk.open();
        if (database?.head.position == null) return null;
        await load(database);
        return database.head.position;
      } catch (error) {
        if (!isDamage(error)) return await fail(error);
        host.log(`The store on disk is damaged: ${error.message}`);
        return null;
      }
    },
    clear: () => receive().install(null),
    save: (position) => {
      observe(position, false);
      return engine.save(position);
    },
    openImage: () => {
      const view = engine.storedView();
      return { read: () => imageOf(view.pages(), disk.settings.pieceBytes), close: view.close };
    },
    receive,
  };
}
