/**
 * A view: the memtables and tables that a read consults. Only its newest memtable changes, by gaining newer entries.
 */
import type { Memtable } from "./memtable.ts";
import type { Version } from "./version.ts";

export class View {
  /** The memtables, newest first. The first takes writes, and the others wait to be flushed. */
  readonly memtables: readonly Memtable[];
  readonly version: Version;

  constructor(memtables: readonly Memtable[], version: Version) {
    this.memtables = memtables;
    this.version = version;
  }

  /** Pins the view's memtables and tables until `release` is called. */
  retain(): void {
    this.version.retain();
    for (const memtable of this.memtables) memtable.readers += 1;
  }

  release(): void {
    for (const memtable of this.memtables) memtable.readers -= 1;
    this.version.release();
  }

  /** The sequence number of the newest range delete up to `sequenceMax` that covers a key; 0 if there is none. */
  covering(key: Uint8Array, start: number, end: number, sequenceMax: number): number {
    for (const { rangeDeletes } of this.memtables) {
      const sequence = rangeDeletes.covering(key, start, end, sequenceMax);
      if (sequence > 0) return sequence;
    }
    return this.version.rangeDeletes.covering(key, start, end, sequenceMax);
  }
}
