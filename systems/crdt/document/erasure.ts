/**
 * Erasing keys and items for good. A key or item has a generation, which is 0 at first and rises with each erasure.
 * Cursors and undo steps remember the generations along their path, and are void once one of them has changed.
 */
import { ByteWriter } from "../../kit/bytes.ts";
import { crc32 } from "../../kit/checksum.ts";
import { Clock, type Dot } from "../causal/clock.ts";
import type { MovableList } from "../lists/movable-state.ts";
import { type Erasure, generationOf } from "../types/table.ts";
import type { AnyTable } from "./container.ts";
import type { Place } from "./place.ts";

const ERASURE_PREFIX = "~";

/** Erases a key or an item of `parent`, which is a table, a movable list or a map. */
export function erase(parent: Place, key: unknown): void {
  if (parent.shape.kind === "map") {
    const remove = parent.shape.type.remove(parent.get(), key) ?? { kind: "remove", clock: new Clock(), keys: [] };
    parent.emit({ ...remove, erasure: nextErasure(parent, key) });
  } else parent.emit({ kind: "presence", key, generation: generationAt(parent, key) + 1, op: null } satisfies Erasure);
}

/**
 * Returns the generation (erasure count) of each key or item on the path to a value, outermost first. A record's field
 * cannot be erased, so it always has 0.
 */
export function generationsOf({ parent, key }: Place): number[] {
  return parent === null ? [] : [...generationsOf(parent), generationAt(parent, key)];
}

/** Returns a CRC-32 of JSON data, such as a path. */
export function checksumOfJson(data: unknown): number {
  const writer = new ByteWriter();
  writer.text(JSON.stringify(data));
  return crc32(writer.finish());
}

/** Returns how often a key or item of `parent` has been erased. It is 0 for a record's field and a set's member. */
export function generationAt(parent: Place, key: unknown): number {
  const { kind } = parent.shape;
  if (kind === "table") return generationOf(parent.get<AnyTable>().get(parent.nameOf(key)));
  if (kind === "movable") return Number(parent.get<MovableList<unknown>>().isErased(key as string));
  if (kind !== "map" || !parent.seen().hasActorFrom(ERASURE_PREFIX)) return 0;
  const bounds = parent.seen().within(erasureActorOf(parent, key), 1, Infinity);
  let count = 0;
  for (let i = 0; i < bounds.length; i += 2) count += bounds[i + 1]! - bounds[i]! + 1;
  return count;
}

/**
 * Returns the dot for a new erasure of a map's key. Concurrent writes survive an erasure, so concurrent erasures can
 * drop different values, and each must raise the key's erasure count. To keep their dots distinct, each writer starts
 * its counters at a checksum of its own name.
 */
function nextErasure(map: Place, key: unknown): Dot {
  const actor = erasureActorOf(map, key);
  const first = checksumOfJson(map.actor) + 1;
  const [low, high] = map.seen().within(actor, first, Infinity);
  return { actor, counter: low === first ? high! + 1 : first };
}

/**
 * True if `actor`, from a map's causal context, is not a real writer but a pseudo-actor whose dots count the erasures
 * of one key.
 */
export function isErasureActor(actor: string): boolean {
  return actor.startsWith(ERASURE_PREFIX);
}

/**
 * Returns the pseudo-actor whose dots count a key's erasures in the map's causal context. The count lives there because
 * a map keeps no entry for an absent key. The name is a checksum, so that it does not contain the erased key, after a
 * "~", with which no real actor begins.
 */
function erasureActorOf(map: Place, key: unknown): string {
  return ERASURE_PREFIX + checksumOfJson([...map.names(), map.nameOf(key)]).toString(36);
}
