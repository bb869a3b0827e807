/**
 * An entry of the replicated map: a key, its vector clock and its value, in the one encoding that is used on disk, in
 * multicast and in anti-entropy. Nodes that hold the same version share the bytes, and the value is decoded only when
 * needed.
 *
 * The clock counts the operations on the key by actor (a boot of a node), so it shows whether one value includes
 * another. It is never modified in place.
 */
import type { Host } from "../../../sim/host.ts";
import { Clock } from "../../crdt/causal/clock.ts";
import { decodeState, encodeState } from "../../crdt/crdt.ts";
import { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { type KvState, kvMap } from "./value.ts";

export type KvEntry = { readonly key: string; readonly clock: Clock; readonly bytes: Uint8Array };

export function makeEntry(key: string, clock: Clock, state: KvState): KvEntry {
  const writer = new ByteWriter();
  writer.text(key);
  clock.write(writer);
  writer.blob(encodeState(kvMap, state));
  return { key, clock, bytes: writer.finish() };
}

/** Decodes the key and clock of an encoded entry, and keeps `bytes` without copying. Throws DecodeError. */
export function readEntry(bytes: Uint8Array): KvEntry {
  const reader = new ByteReader(bytes);
  const key = reader.text("a key");
  return { key, clock: Clock.read(reader), bytes };
}

/** Decodes the entry's value into a new CRDT state, which the caller may modify. Throws DecodeError. */
export function stateOf(entry: KvEntry): KvState {
  const reader = new ByteReader(entry.bytes);
  reader.text("a key");
  Clock.read(reader);
  const state = decodeState(kvMap, reader.blob("a state"));
  reader.end();
  return state;
}

/**
 * Like `stateOf`, but a value that cannot be decoded counts as empty, so that an update can replace it. Versions up to
 * 0.5.0 stored such values for set members that were not strings, and they spread to every node.
 */
export function stateOrEmpty(host: Host, entry: KvEntry): KvState {
  try {
    return stateOf(entry);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const message = `The value of ${JSON.stringify(entry.key)} is unreadable, and counts as empty: ${error.message}`;
    host.log(message, undefined, "warn");
    host.observe("membership.kv-unreadable", () => ({ key: entry.key, error: error.message }));
    return kvMap.create();
  }
}

/**
 * Merges a received entry into this node's entry of the same key. Returns null if this node's entry already includes
 * it.
 */
export function joinEntries(mine: KvEntry | undefined, theirs: KvEntry, host: Host): KvEntry | null {
  if (mine === undefined) return theirs;
  const order = theirs.clock.compare(mine.clock);
  if (order === "equal" || order === "before") return null;
  if (order === "after") return theirs;
  const state = stateOrEmpty(host, mine);
  kvMap.merge(state, stateOrEmpty(host, theirs));
  const clock = mine.clock.copy();
  clock.merge(theirs.clock);
  return makeEntry(mine.key, clock, state);
}

/** Returns the entry's vector clock as a plain object of counters by actor. */
export function plainClock({ clock }: Pick<KvEntry, "clock">): { readonly [actor: string]: number } {
  const plain: { [actor: string]: number } = {};
  const { entries } = clock;
  for (let i = 0; i < entries.length; i++) plain[entries[i]!.actor] = entries[i]!.counter;
  return plain;
}

/** Returns the FNV-1a hash of the entry's bytes, with which monitors compare values. */
export function hashOf({ bytes }: KvEntry): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = 0; i < bytes.length; i++) hash = Math.imul(hash ^ bytes[i]!, 0x01000193);
  return hash >>> 0;
}
