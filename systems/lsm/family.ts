/** The reads and writes of one column family. */
import { asksForSync, checkFields, checkRange, invalid } from "../storage/arguments.ts";
import type { WriteOptions } from "../storage/store.ts";
import { storedKey } from "./keys.ts";
import type { BatchEncoder } from "./log/batch.ts";
import type { Writer } from "./log/writer.ts";
import { LsmCursor } from "./read/cursor.ts";
import { Lookup } from "./read/lookup.ts";
import type { SnapshotState } from "./snapshots.ts";
import type { Tree } from "./tree.ts";
import type { Family, LsmWrite, ReadOptions } from "./types.ts";

const READ_OPTIONS = ["snapshot"];

export function familyOf(tree: Tree, writer: Writer, encoder: BatchEncoder, number: number): Family {
  const snapshotOf = (options: ReadOptions | undefined): SnapshotState | null => {
    tree.checkOpen();
    if (options !== undefined) checkFields(options, READ_OPTIONS, "The options of a read");
    return options?.snapshot === undefined ? null : tree.snapshots.stateOf(options.snapshot);
  };

  const lookUp = (key: Uint8Array, options: ReadOptions | undefined): Lookup => {
    const snapshot = snapshotOf(options);
    return new Lookup(tree, snapshot?.view ?? tree.view, key, snapshot?.sequence ?? tree.memtable.lastSequence);
  };

  const write = (writes: readonly LsmWrite[], options?: WriteOptions): Promise<void> => {
    try {
      tree.checkOpen();
      const sync = asksForSync(options);
      const batch = encoder.encode(writes, number);
      return writer.submit(batch.changes > 0 ? batch : null, sync ? "sync" : "nothing");
    } catch (error) {
      return Promise.reject(error);
    }
  };

  return {
    name: tree.families.names[number]!,
    get(key, options) {
      try {
        const lookup = lookUp(storedKey(number, key), options);
        const table = lookup.advance();
        return table === null ? Promise.resolve(lookup.result()) : lookup.finish(table);
      } catch (error) {
        return Promise.reject(error);
      }
    },
    getCached(key, options) {
      const lookup = lookUp(storedKey(number, key), options);
      return lookup.advance() === null ? lookup.result() : null;
    },
    iterator(range = {}, options = undefined) {
      const snapshot = snapshotOf(options);
      checkRange(range);
      const sequence = snapshot?.sequence ?? tree.memtable.lastSequence;
      return new LsmCursor(tree, snapshot?.view ?? tree.view, sequence, number, range);
    },
    write,
    put: (key, value, options) =>
      value === null ? Promise.reject(invalid("A value must not be null.")) : write([{ key, value }], options),
    delete: (key, options) => write([{ key, value: null }], options),
    merge: (key, value, options) => write([{ type: "merge", key, value }], options),
    deleteRange: (key, ...rest) =>
      rest.length < 1
        ? Promise.reject(invalid("deleteRange needs an end. Pass undefined to delete to the end of the family."))
        : write([{ type: "delete-range", key, end: rest[0] }], rest[1]),
  };
}
