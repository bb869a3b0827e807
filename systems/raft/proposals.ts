/**
 * Decides which commands a leader accepts during its term. It limits the total size of uncommitted commands, and
 * accepts a forwarded command only once, however often the network or the follower repeats it.
 */
import type { Entry, ForwardMessage, NodeId } from "./message.ts";

/**
 * Number of forwarded commands per follower whose ids are remembered for deduplication. Older ids are all treated as
 * duplicates.
 */
const CONTEXTS_MAX = 4_096;

type Forwarded = { readonly contexts: Set<number>; floor: number };

export class Proposals {
  readonly #bytesMax: number;
  /** The accepted entries that were uncommitted at the last call of `admit`, in log order. */
  readonly #uncommitted: Entry[] = [];
  // Invariant: the total size of the commands in `#uncommitted`.
  #bytes = 0;
  readonly #forwarded: Map<NodeId, Forwarded> = new Map();

  constructor(uncommittedBytesMax: number) {
    this.#bytesMax = uncommittedBytesMax;
  }

  /**
   * Returns true if the entry fits within the limit on uncommitted bytes, and counts it. The caller must then append
   * it. An entry that exceeds the limit is accepted if no other is uncommitted.
   */
  admit(entry: Entry, commit: number): boolean {
    const uncommitted = this.#uncommitted;
    while (uncommitted.length > 0 && uncommitted[0]!.index <= commit) this.#bytes -= uncommitted.shift()!.data.length;
    if (this.#bytes > 0 && this.#bytes + entry.data.length > this.#bytesMax) return false;
    uncommitted.push(entry);
    this.#bytes += entry.data.length;
    return true;
  }

  isTaken({ from, context }: ForwardMessage): boolean {
    const known = this.#forwarded.get(from);
    return known !== undefined && (context <= known.floor || known.contexts.has(context));
  }

  take({ from, context }: ForwardMessage): void {
    const known = this.#forwarded.get(from) ?? { contexts: new Set(), floor: -1 };
    this.#forwarded.set(from, known);
    known.contexts.add(context);
    if (known.contexts.size <= CONTEXTS_MAX) return;
    const [oldest = 0] = known.contexts;
    known.contexts.delete(oldest);
    known.floor = Math.max(known.floor, oldest);
  }
}
