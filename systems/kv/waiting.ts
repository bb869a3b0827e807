/**
 * Tracks which clients wait for the entries that this server proposed as leader.
 *
 * An index alone does not identify an entry: a deposed leader may lose the end of its log, and propose other commands
 * at the same indexes when it leads again. A waiting client is therefore matched by index, term and command together.
 */
import type { Address } from "../../sim/host.ts";

export type Waiting = {
  /** A key that identifies the client's command. It is the same in all attempts. */
  readonly command: string;
  /** The term in which this server proposed the command. */
  readonly term: number;
  /** The address from which the latest attempt came. The result is sent there. */
  readonly from: Address;
  readonly request: number;
};

const NONE: readonly Waiting[] = [];

export class WaitingClients {
  // The waiting clients by log index. Invariant: `#indexes` is its inverse, and maps each waiting command to that
  // index.
  readonly #waiting: Map<number, Waiting> = new Map();
  readonly #indexes: Map<string, number> = new Map();

  get size(): number {
    return this.#waiting.size;
  }

  /**
   * Attaches a retry to the entry that this server has already proposed for the same command in this term. Returns
   * false if there is no such entry, and the caller must then propose the command.
   *
   * A duplicate entry would be safe, but clients that retry faster than the log commits would fill it with duplicates,
   * and the overload would sustain itself.
   */
  join(attempt: Waiting): boolean {
    const index = this.#indexes.get(attempt.command);
    const waiting = index === undefined ? undefined : this.#waiting.get(index);
    if (index === undefined || waiting === undefined) return false;
    if (waiting.term !== attempt.term) return false;
    if (waiting.command !== attempt.command) return false;
    this.#waiting.set(index, attempt);
    return true;
  }

  /**
   * Records that a client waits for the entry at `index`. Returns the client that waited there before, if any: its
   * entry was truncated, so it must be asked to retry. An older entry for the same command no longer gets a reply.
   */
  add(index: number, waiting: Waiting): readonly Waiting[] {
    const displaced = this.#remove(index);
    const older = this.#indexes.get(waiting.command);
    if (older !== undefined) this.#remove(older);
    this.#waiting.set(index, waiting);
    this.#indexes.set(waiting.command, index);
    return displaced === null ? NONE : [displaced];
  }

  /**
   * Called when the entry at `index` with `term` is applied. Returns the client that gets its result, if any, and the
   * clients whose entries were replaced and will never be applied.
   */
  applied(index: number, term: number): { readonly answered: Waiting | null; readonly lost: readonly Waiting[] } {
    if (this.#waiting.size === 0) return { answered: null, lost: NONE };
    const waiting = this.#remove(index);
    const lost = this.#removeBelow(index);
    if (waiting === null || waiting.term === term) return { answered: waiting, lost };
    return { answered: null, lost: [...lost, waiting] };
  }

  /** Forgets all waiting clients without replying to them. */
  clear(): void {
    this.#waiting.clear();
    this.#indexes.clear();
  }

  #remove(index: number): Waiting | null {
    const waiting = this.#waiting.get(index);
    if (waiting === undefined) return null;
    this.#waiting.delete(index);
    this.#indexes.delete(waiting.command);
    return waiting;
  }

  /**
   * Removes and returns the clients that still wait at or below an applied `index`. Entries without a command, such as
   * a new leader's no-op, have replaced their entries, and the store does not report those. Usually there are none.
   */
  #removeBelow(index: number): readonly Waiting[] {
    let removed: Waiting[] | null = null;
    for (const at of this.#waiting.keys()) {
      if (at > index) break;
      removed ??= [];
      removed.push(this.#remove(at)!);
    }
    return removed ?? NONE;
  }
}
