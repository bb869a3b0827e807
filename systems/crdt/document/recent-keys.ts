/**
 * The keys of a large collection in the order in which each actor changed them. With it, finding what a peer lacks
 * visits only the keys that changed after the peer's version. It is derived from the change index, and is not saved.
 */
import type { Knob } from "../../kit/knob.ts";
import type { Actor, Clock, Dot } from "../causal/clock.ts";
import type { ValueKey } from "../value-codec.ts";

/** One actor's changes: the update `sequences[i]` changed the key `ids[i]`. The sequences never decrease. */
type Log = { sequences: number[]; ids: ValueKey[]; lengthMax: number };
type Keys = { has(id: ValueKey): boolean };

/** A log is compacted when it has twice as many entries as after its last compaction, plus this many. */
export const SLACK: Knob = { value: 32 };

export class RecentKeys {
  /** The version at which recording began, or null if all changes are recorded. */
  readonly #start: Clock | null;
  readonly #logs: Map<Actor, Log> = new Map();

  constructor(start: Clock | null) {
    this.#start = start;
  }

  /** True if every change that `version` lacks is recorded. */
  reaches(version: Clock): boolean {
    return this.#start === null || version.covers(this.#start);
  }

  /** Records that an update changed the key `id`. `present` has the existing keys. Compaction drops the others. */
  add({ actor, counter }: Dot, id: ValueKey, present: Keys): void {
    const log = this.#logs.get(actor);
    if (log === undefined) {
      this.#logs.set(actor, { sequences: [counter], ids: [id], lengthMax: SLACK.value });
      return;
    }
    const last = log.ids.length - 1;
    const at = log.ids[last] === id ? last : last + 1;
    log.sequences[at] = Math.max(counter, log.sequences[last]!);
    log.ids[at] = id;
    if (at >= log.lengthMax) compact(log, present);
  }

  /** Returns a superset of the keys that were changed by updates which `version` lacks. */
  after(version: Clock): Set<ValueKey> {
    const found = new Set<ValueKey>();
    for (const [actor, { sequences, ids }] of this.#logs) {
      const have = version.get(actor);
      for (let i = ids.length - 1; i >= 0 && sequences[i]! > have; i--) found.add(ids[i]!);
    }
    return found;
  }
}

/**
 * Shrinks a log to the last change of each key in `present`. The newest entry's key is always in `present`, so the log
 * never becomes empty.
 */
function compact(log: Log, present: Keys): void {
  const { sequences, ids } = log;
  const kept = new Set<ValueKey>();
  log.sequences = [];
  for (let i = ids.length - 1; i >= 0; i--) {
    if (kept.has(ids[i]!) || !present.has(ids[i]!)) continue;
    kept.add(ids[i]!);
    log.sequences.push(sequences[i]!);
  }
  log.sequences.reverse();
  log.ids = [...kept].reverse();
  log.lengthMax = 2 * kept.size + SLACK.value;
}
