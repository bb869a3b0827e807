/** The page table: for each page id, where the page's records are in the log. Replaying the log reproduces it. */
import { getU48, setU48 } from "../storage/u48.ts";
import { getU32, setU32 } from "../kit/bytes.ts";
import { BASE, FREE, HEADER_BYTES, IDS, kindOf, LINKED, PUT, pageOf, REMOVE, UNLINKED } from "./record.ts";

export const ROW_BYTES = 29;

function grown<Column extends Float64Array | Uint32Array | Uint8Array>(column: Column, length: number): Column {
  const larger = new (column.constructor as new (length: number) => Column)(length);
  larger.set(column);
  return larger;
}

export class Table {
  /** The log address of each page's newest record, or 0 for a free page. `headBytes` has that record's length. */
  head: Float64Array = new Float64Array(0);
  headBytes: Uint32Array = new Uint32Array(0);
  /** The log address of each page's base record, the oldest in its chain. `baseBytes` has that record's length. */
  base: Float64Array = new Float64Array(0);
  baseBytes: Uint32Array = new Uint32Array(0);
  deltas: Uint32Array = new Uint32Array(0);
  deltaBytes: Uint32Array = new Uint32Array(0);
  /**
   * 1 if the page's right sibling has no entry in the level above, so the page covers fewer keys than its parent says.
   */
  isUnlinked: Uint8Array = new Uint8Array(0);
  /** The cache position of each page's newest record. Not persisted. */
  cached: Float64Array = new Float64Array(0);
  /** The log address at which each page's key range last changed, or the page was freed. Not persisted. */
  reshaped: Float64Array = new Float64Array(0);
  /** One more than the highest page id. Id 0 means no page. */
  size = 0;
  /** The total size of all pages' base records. */
  liveBytes = 0;
  idLimit = 0;

  constructor() {
    this.extend(1);
  }

  extend(size: number): void {
    this.size = Math.max(this.size, size);
    if (size <= this.head.length) return;
    const length = Math.ceil(1.5 * size);
    this.head = grown(this.head, length);
    this.headBytes = grown(this.headBytes, length);
    this.base = grown(this.base, length);
    this.baseBytes = grown(this.baseBytes, length);
    this.deltas = grown(this.deltas, length);
    this.deltaBytes = grown(this.deltaBytes, length);
    this.isUnlinked = grown(this.isUnlinked, length);
    this.cached = grown(this.cached, length);
    this.reshaped = grown(this.reshaped, length);
  }

  /** Updates the table for one log record. Called when the record is appended, and again when recovery replays it. */
  apply(record: Uint8Array, address: number): void {
    const id = pageOf(record);
    this.extend(id + 1);
    switch (kindOf(record)) {
      case PUT:
      case REMOVE:
        this.head[id] = address;
        this.headBytes[id] = record.length;
        this.deltas[id]! += 1;
        this.deltaBytes[id]! += record.length;
        break;
      case BASE:
        this.#replace(id, address, record.length);
        break;
      case FREE:
        this.#replace(id, 0, 0);
        this.isUnlinked[id] = 0;
        break;
      case LINKED:
        this.isUnlinked[id] = 0;
        break;
      case UNLINKED:
        this.isUnlinked[id] = 1;
        break;
      case IDS:
        this.idLimit = getU48(record, HEADER_BYTES);
        break;
    }
  }

  /** Returns the address of the oldest record that any page still needs, or `end` if there is no page. */
  oldest(end: number): number {
    let oldest = end;
    for (let id = 1; id < this.size; id++) if (this.head[id] !== 0) oldest = Math.min(oldest, this.base[id]!);
    return oldest;
  }

  /** Encodes one row for each page id into `bytes`, beginning at offset `start`. */
  encode(bytes: Uint8Array, start: number): void {
    for (let id = 0, at = start; id < this.size; id++, at += ROW_BYTES) {
      setU48(bytes, at, this.head[id]!);
      setU32(bytes, at + 6, this.headBytes[id]!);
      setU48(bytes, at + 10, this.base[id]!);
      setU32(bytes, at + 16, this.baseBytes[id]!);
      setU32(bytes, at + 20, this.deltas[id]!);
      setU32(bytes, at + 24, this.deltaBytes[id]!);
      bytes[at + 28] = this.isUnlinked[id]!;
    }
  }

  /** Reads the rows from `start` to the end into an empty table. */
  decode(bytes: Uint8Array, start: number): void {
    this.extend((bytes.length - start) / ROW_BYTES);
    for (let id = 0, at = start; id < this.size; id++, at += ROW_BYTES) {
      this.head[id] = getU48(bytes, at);
      this.headBytes[id] = getU32(bytes, at + 6);
      this.base[id] = getU48(bytes, at + 10);
      this.baseBytes[id] = getU32(bytes, at + 16);
      this.deltas[id] = getU32(bytes, at + 20);
      this.deltaBytes[id] = getU32(bytes, at + 24);
      this.isUnlinked[id] = bytes[at + 28]!;
      this.liveBytes += this.baseBytes[id]!;
    }
  }

  #replace(id: number, address: number, length: number): void {
    this.liveBytes += length - this.baseBytes[id]!;
    this.head[id] = address;
    this.headBytes[id] = length;
    this.base[id] = address;
    this.baseBytes[id] = length;
    this.deltas[id] = 0;
    this.deltaBytes[id] = 0;
  }
}
