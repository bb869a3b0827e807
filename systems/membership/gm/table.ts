/**
 * A node's table of membership records: the newest record of each node, the time at which it arrived, and a hash of all
 * versions.
 *
 * Record objects may be shared with their sender, so the table never modifies them. After a record is trimmed, its
 * version is remembered for the same period again. Otherwise a node that trims later could bring the dead record back
 * through synchronization.
 */
import type { MemberRecord, RecordVersion } from "../membership.ts";
import type { RecordAge, Summary } from "./message.ts";
import { compareVersions } from "./record.ts";

type Entry = { record: MemberRecord; receivedUs: number };
type TrimmedVersion = { readonly version: RecordVersion; readonly receivedUs: number; readonly atUs: number };

export type AcceptResult =
  | { readonly kind: "new"; readonly before: MemberRecord | null }
  /** The record was not newer than `known`, which is the table's record or a trimmed version. */
  | { readonly kind: "same" | "older"; readonly known: RecordVersion }
  | { readonly kind: "full" };

export class RecordTable {
  readonly #entries: Map<string, Entry> = new Map();
  readonly #trimmed: Map<string, TrimmedVersion> = new Map();
  readonly #sizeMax: number;
  // The node names. Invariant: they are the keys of #entries, in ascending order.
  readonly #names: string[] = [];
  // The two halves of the table's hash. Invariant: they are the exclusive or of the hashes of all record versions.
  #high = 0;
  #low = 0;

  constructor(options: { readonly sizeMax: number }) {
    this.#sizeMax = options.sizeMax;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The names of all nodes that have a record, sorted. */
  get names(): readonly string[] {
    return this.#names;
  }

  get summary(): Summary {
    return { count: this.#entries.size, high: this.#high >>> 0, low: this.#low >>> 0 };
  }

  get(node: string): MemberRecord | undefined {
    return this.#entries.get(node)?.record;
  }

  records(): MemberRecord[] {
    return this.#names.map((name) => this.#entries.get(name)!.record); // every listed name has an entry
  }

  /**
   * Returns the index range [start, end) in `names` of the names after `after`, up to and including `through`. Null
   * means no upper limit.
   */
  range(after: string, through: string | null): readonly [number, number] {
    return [this.#positionAfter(after), through === null ? this.#names.length : this.#positionAfter(through)];
  }

  /**
   * Returns the version that a record of the node must exceed to be accepted, which may be a trimmed version. Undefined
   * if there is none.
   */
  versionOf(node: string): RecordVersion | undefined {
    return this.#entries.get(node)?.record ?? this.#trimmed.get(node)?.version;
  }

  accept(record: MemberRecord, nowUs: number): AcceptResult {
    const entry = this.#entries.get(record.node);
    if (entry !== undefined) {
      const order = compareVersions(record, entry.record);
      if (order <= 0) return { kind: order === 0 ? "same" : "older", known: entry.record };
      const before = entry.record;
      this.#toggle(before);
      this.#toggle(record);
      entry.record = record;
      entry.receivedUs = nowUs;
      return { kind: "new", before };
    }
    const trimmed = this.#trimmed.get(record.node);
    if (trimmed !== undefined) {
      const order = compareVersions(record, trimmed.version);
      if (order <= 0) return { kind: order === 0 ? "same" : "older", known: trimmed.version };
      this.#trimmed.delete(record.node);
    }
    if (this.#entries.size >= this.#sizeMax) return { kind: "full" };
    this.#entries.set(record.node, { record, receivedUs: nowUs });
    this.#names.splice(this.#positionAfter(record.node), 0, record.node);
    this.#toggle(record);
    return { kind: "new", before: null };
  }

  /** The ages of all records, and of the versions that were trimmed. */
  ages(nowUs: number): RecordAge[] {
    const held = [...this.#entries.values()].map(({ record, receivedUs }) => ({ version: record, receivedUs }));
    return [...held, ...this.#trimmed.values()].map(({ version: { node, epoch, clock }, receivedUs }) => {
      return { node, epoch, clock, ageUs: Math.floor(nowUs - receivedUs) };
    });
  }

  /** Records that another node already had this version at `receivedUs`, so that it expires correspondingly earlier. */
  backdate(version: RecordVersion, receivedUs: number): void {
    const entry = this.#entries.get(version.node);
    if (entry === undefined || compareVersions(entry.record, version) !== 0) return;
    entry.receivedUs = Math.min(entry.receivedUs, receivedUs);
  }

  /**
   * Removes and returns the records that arrived before `beforeUs`, except that of `self`. Their versions are
   * remembered.
   */
  trim(self: string, { beforeUs, nowUs }: { readonly beforeUs: number; readonly nowUs: number }): MemberRecord[] {
    for (const [node, { atUs }] of this.#trimmed) if (atUs < beforeUs) this.#trimmed.delete(node);
    const gone: MemberRecord[] = [];
    for (const [node, { record, receivedUs }] of this.#entries) {
      if (receivedUs >= beforeUs || node === self) continue;
      this.remove(node);
      this.#trimmed.set(node, { version: record, receivedUs, atUs: nowUs });
      gone.push(record);
    }
    return gone;
  }

  /** Removes the node's record, if any, without remembering its version. */
  remove(node: string): void {
    const record = this.get(node);
    if (record === undefined) return;
    this.#entries.delete(node);
    this.#names.splice(this.#positionAfter(node) - 1, 1);
    this.#toggle(record);
  }

  /** Returns the number of names in the table that sort before or equal `name`. */
  #positionAfter(name: string): number {
    let low = 0;
    let high = this.#names.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#names[middle]! <= name) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #toggle({ node, epoch, clock }: RecordVersion): void {
    let hash = 0x811c9dc5;
    for (let i = 0; i < node.length; i++) hash = Math.imul(hash ^ node.charCodeAt(i), 0x01000193);
    const high = mix(mix(hash ^ Math.imul(epoch | 0, 0x9e3779b1)) ^ Math.imul(clock | 0, 0x85ebca6b));
    this.#high ^= high;
    this.#low ^= mix(high ^ hash ^ 0x27d4eb2f ^ clock);
  }
}

/** Spreads the bits of a 32-bit word (the finalizer of MurmurHash3, by Appleby). */
function mix(word: number): number {
  let bits = word;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return bits ^ (bits >>> 16);
}
