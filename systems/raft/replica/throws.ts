/**
 * Records for which commands `apply` threw, as a running hash that members compare (divergence.ts).
 *
 * The record is stored in snapshots, so it describes the history of the state and not that of the process: it survives
 * a restart, and a member that installs a snapshot takes over the sender's record. It counts commands instead of using
 * log indexes, which start again in a restored group.
 */
import { U32, U48 } from "../../kit/fixed-shapes.ts";
import type { Knob } from "../../kit/knob.ts";
import { withVersion } from "../../kit/sealed.ts";
import { decode, encode, struct } from "../../kit/shape.ts";
import type { Part } from "./envelope.ts";

/** The hash of the positions of the commands that threw, among a group's first `count` commands. It is 0 if none did. */
export type ThrowDigest = { readonly count: number; readonly hash: number };

const STORED = withVersion(1, struct<ThrowDigest>({ count: U48, hash: U32 }));
const EMPTY: ThrowDigest = { count: 0, hash: 0 };
/** Minimum number of recent throws that are remembered, for comparisons with members that lag. */
export const HISTORY_MIN: Knob = { value: 1_024 };

export class Throws implements Part {
  readonly name: string = "throws";
  /** The number of commands that the group has executed since it left the format of 0.10.0. */
  count = 0;
  hash = 0;
  /** The last error that `apply` threw in this process, with the log index of its command, or null if there is none. */
  last: { readonly index: number; readonly error: unknown } | null = null;
  /**
   * The command count and the running hash after each recent command that threw, oldest first. The first element may
   * instead hold the values that were loaded from a snapshot.
   */
  #history: ThrowDigest[] = [EMPTY];

  countSuccess(): void {
    this.count += 1;
  }

  countThrow(index: number, error: unknown): void {
    this.count += 1;
    const mixed = Math.imul(this.hash ^ this.count, 0x85ebca6b);
    this.hash = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35) >>> 0 || 1;
    this.last = { index, error };
    this.#history.push({ count: this.count, hash: this.hash });
    if (this.#history.length > 2 * HISTORY_MIN.value) this.#history.splice(0, HISTORY_MIN.value);
  }

  /**
   * Returns the hash of which commands threw among the first `count`, or undefined if the history no longer reaches
   * back that far. This member must have applied at least `count` commands.
   */
  hashAt(count: number): number | undefined {
    return this.#history.findLast((digest) => digest.count <= count)?.hash;
  }

  /** Returns the positions of the commands that threw, among the commands after position `from` and up to `count`. */
  recent(): { readonly from: number; readonly count: number; readonly thrown: readonly number[] } {
    const [from, ...thrown] = this.#history.map(({ count }) => count);
    return { from: from!, count: this.count, thrown };
  }

  save(): Uint8Array | null {
    return this.count === 0 ? null : encode(STORED, { count: this.count, hash: this.hash });
  }

  load(bytes: Uint8Array | null): void {
    const digest = bytes === null ? EMPTY : decode(STORED, bytes);
    this.count = digest.count;
    this.hash = digest.hash;
    this.#history = [digest];
  }
}
