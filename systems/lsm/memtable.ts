/** A memtable: a skip list over the frames of one log, held in two typed arrays. Keys ascend, newest entry first. */
import { compareRanges } from "../storage/compare.ts";
import { GrowableBuffer, prefixOf } from "./bytes.ts";
import { DELETE_RANGE } from "./entry.ts";
import { CHANGE_HEADER, FRAME_HEADER, keyEndOf, valueEndOf } from "./log/batch.ts";
import type { Settings } from "./options.ts";
import { RangeDeletes } from "./range-deletes.ts";

/** The offsets of a node's fields. A node is an index into `#nodes`, and has one NEXT field for each of its levels. */
const PREFIX = 0;
const CHANGE = 1;
const SEQUENCE = 2;
const PREVIOUS = 3;
const NEXT = 4;
const HEIGHT_MAX = 12;
/** A search resumes from the previous search's path if its key is within one step on any of this many lowest levels. */
const NEAR_LEVELS = 3;
/** The index of the list's head node, which also marks the end of the list. */
export const NO_NODE = 0;

export class Memtable {
  readonly logNumber: number;
  readonly rangeDeletes: RangeDeletes = new RangeDeletes();
  /** The memtable holds the changes after this sequence number, up to `lastSequence`. */
  readonly baseSequence: number;
  /**
   * The sequence number of the newest change. Invariant: except during a commit, the memtable's log also ends there.
   */
  lastSequence: number;
  /**
   * The number of cursors and snapshots that hold this memtable. Its memory is reused only if this is 0 at its flush.
   */
  readers = 0;
  readonly #settings: Settings;
  readonly #changes = new GrowableBuffer(0);
  #nodes: Int32Array = new Int32Array(NEXT + HEIGHT_MAX);
  #nodesEnd = NEXT + HEIGHT_MAX;
  #height = 1;
  /** For each level, the last node before the most recently searched key, or the node that was just inserted there. */
  readonly #path = new Int32Array(HEIGHT_MAX);

  /** Reuses the arrays of `unused`, a flushed memtable, because the garbage collector would free them too late. */
  constructor(settings: Settings, logNumber: number, lastSequence: number, unused: Memtable | null) {
    if (unused !== null && unused.bytes.length === capacityOf(settings)) {
      this.#changes.bytes = unused.bytes;
      this.#nodes = unused.#nodes.fill(NO_NODE, 0, this.#nodesEnd);
    }
    this.#settings = settings;
    this.logNumber = logNumber;
    this.baseSequence = lastSequence;
    this.lastSequence = lastSequence;
  }

  get isEmpty(): boolean {
    return this.lastSequence === this.baseSequence;
  }

  get isFull(): boolean {
    const { memtableBytes, rangeDeletes } = this.#settings;
    return this.#changes.length >= memtableBytes || this.rangeDeletes.all.length >= rangeDeletes;
  }

  /** The buffer of encoded changes, into which the offsets from `changeOf` point. */
  get bytes(): Uint8Array {
    return this.#changes.bytes;
  }

  /** Adds the changes of a frame, with the next sequence numbers. */
  apply(frame: Uint8Array): void {
    const changes = this.#changes;
    let at = changes.length;
    if (at === 0) changes.reserve(capacityOf(this.#settings));
    changes.append(frame, FRAME_HEADER, frame.length);
    for (const { bytes } = changes; at < changes.length; at = valueEndOf(bytes, at)) {
      this.lastSequence += 1;
      if (bytes[at] !== DELETE_RANGE) this.#insert(at);
      else {
        const start = bytes.slice(at + CHANGE_HEADER, keyEndOf(bytes, at));
        const end = bytes.slice(keyEndOf(bytes, at), valueEndOf(bytes, at));
        this.rangeDeletes.add({ start, end, sequence: this.lastSequence });
      }
    }
  }

  /** Returns the last node whose key is less than key[start, end), or NO_NODE. */
  before(key: Uint8Array, start: number, end: number): number {
    const nodes = this.#nodes;
    const path = this.#path;
    const prefix = prefixOf(key, start, end);
    let near = this.#isBefore(path[0]!, prefix, key, start, end) ? 0 : NEAR_LEVELS;
    while (near < NEAR_LEVELS && this.#isBefore(nodes[path[near]! + NEXT + near]!, prefix, key, start, end)) near += 1;
    let node = near < NEAR_LEVELS ? path[near]! : NO_NODE;
    for (let level = (near < NEAR_LEVELS ? near : this.#height) - 1; level >= 0; level--) {
      while (this.#isBefore(nodes[node + NEXT + level]!, prefix, key, start, end)) node = nodes[node + NEXT + level]!;
      path[level] = node;
    }
    return node;
  }

  #isBefore(node: number, prefix: number, key: Uint8Array, start: number, end: number): boolean {
    if (node === NO_NODE) return false;
    const other = this.#nodes[node + PREFIX]!;
    if (other !== prefix) return other < prefix;
    const { bytes } = this.#changes;
    const at = this.#nodes[node + CHANGE]!;
    return compareRanges(bytes, at + CHANGE_HEADER, keyEndOf(bytes, at), key, start, end) < 0;
  }

  next(node: number): number {
    return this.#nodes[node + NEXT]!;
  }

  previous(node: number): number {
    return this.#nodes[node + PREVIOUS]!;
  }

  /** Returns the offset in `bytes` at which the node's encoded change starts. */
  changeOf(node: number): number {
    return this.#nodes[node + CHANGE]!;
  }

  sequenceOf(node: number): number {
    return this.baseSequence + this.#nodes[node + SEQUENCE]!;
  }

  #insert(at: number): void {
    const { bytes } = this.#changes;
    const keyEnd = keyEndOf(bytes, at);
    const count = this.lastSequence - this.baseSequence;
    const height = heightOf(count);
    this.#height = Math.max(this.#height, height);
    const previous = this.before(bytes, at + CHANGE_HEADER, keyEnd);
    const node = this.#nodesEnd;
    this.#nodesEnd += NEXT + height;
    if (this.#nodesEnd > this.#nodes.length) {
      const grown = new Int32Array(4 * this.#nodes.length);
      grown.set(this.#nodes);
      this.#nodes = grown;
    }
    const nodes = this.#nodes;
    nodes[node + PREFIX] = prefixOf(bytes, at + CHANGE_HEADER, keyEnd);
    nodes[node + CHANGE] = at;
    nodes[node + SEQUENCE] = count;
    nodes[node + PREVIOUS] = previous;
    for (let level = 0; level < height; level++) {
      const link = this.#path[level]! + NEXT + level;
      nodes[node + NEXT + level] = nodes[link]!;
      nodes[link] = node;
      this.#path[level] = node;
    }
    nodes[nodes[node + NEXT]! + PREVIOUS] = node;
  }
}

/**
 * Returns a memtable's buffer size, with a quarter extra for the last group of batches. The operating system allocates
 * the memory only when it is written.
 */
function capacityOf({ memtableBytes }: Settings): number {
  return memtableBytes + (memtableBytes >>> 2);
}

/**
 * Returns the height of the `count`-th node, from a hash, so that each level has a quarter of the nodes of the one
 * below.
 */
function heightOf(count: number): number {
  const mixed = Math.imul(count, 0x9e3779b1);
  return Math.min(HEIGHT_MAX, 1 + (Math.clz32(Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b)) >>> 1));
}
