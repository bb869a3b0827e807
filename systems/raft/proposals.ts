/**
 * Decides which commands a leader accepts during its term. It limits the total size of uncommitted commands, and
 * accepts a forwarded command only once, however often the network or the follower repeats it.
 */
import type { Knob } from "../kit/knob.ts";
import type { Entry, ForwardMessage, NodeId } from "./message.ts";

/**
 * Number of forwarded commands per follower whose ids are remembered for deduplication. Once an id is forgotten, it and
 * all lower ids in its block of `BLOCK_SIZE` consecutive ids are treated as duplicates.
 */
export const CONTEXTS_MAX: Knob = { value: 4_096 };
/**
 * Number of consecutive command ids that share a low-water mark, at or below which an id counts as a duplicate. A
 * single mark for all ids would reject every command of a follower whose ids are lower after a restart
 * (kit/boot-ids.ts).
 */
const BLOCK_SIZE = 0x10_0000;

/**
 * The deduplication state for one follower's forwarded commands: their recent ids, and the highest forgotten id in each
 * block of `BLOCK_SIZE` consecutive ids.
 */
type Forwarded = { readonly contexts: Set<number>; readonly floors: Map<number, number> };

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
    return known !== undefined && (context <= floorOf(known, context) || known.contexts.has(context));
  }

  take({ from, context }: ForwardMessage): void {
    const known = this.#forwarded.get(from) ?? { contexts: new Set(), floors: new Map() };
    this.#forwarded.set(from, known);
    known.contexts.add(context);
    if (known.contexts.size <= CONTEXTS_MAX.value) return;
    const [oldest = 0] = known.contexts;
    known.contexts.delete(oldest);
    known.floors.set(Math.floor(oldest / BLOCK_SIZE), Math.max(floorOf(known, oldest), oldest));
  }
}

/**
 * Returns the highest forgotten command id in the block of `BLOCK_SIZE` ids that contains `context`, or -1 if there is
 * none. Ids up to it count as duplicates.
 */
function floorOf({ floors }: Forwarded, context: number): number {
  return floors.get(Math.floor(context / BLOCK_SIZE)) ?? -1;
}
