/**
 * The layout of virtual IPs (VIPs) in the replicated map: one key for each VIP, whose value holds a set of backends as
 * text.
 */
import { compareText } from "../kit/text.ts";
import type { KvValue } from "../membership/membership.ts";
import type { Service } from "./diff.ts";
import { type Backend, backendKey, backendText, parseBackend, readBackend } from "./vip.ts";

export const VIP_PREFIX = "vip/";
export const BACKENDS_FIELD = "backends";

/** Caches the valid backends of each map value. Values are immutable, and every poll reads all of them again. */
const BACKENDS: WeakMap<KvValue, readonly string[]> = new WeakMap();

export function keyOfVip(vip: string): string {
  return VIP_PREFIX + vip;
}

export function vipOfKey(key: string): string {
  return key.slice(VIP_PREFIX.length);
}

/** Returns the well-formed backends in the map value of a virtual IP, sorted. */
export function backendsIn(value: KvValue): readonly string[] {
  let backends = BACKENDS.get(value);
  if (backends === undefined) {
    backends = (value.sets.get(BACKENDS_FIELD) ?? []).filter((text) => readBackend(text) !== null).sort(compareText);
    BACKENDS.set(value, backends);
  }
  return backends;
}

/**
 * Builds a virtual IP's service from its map entries, or returns null if there are none. If concurrent writes gave a
 * backend several weights, the smallest wins, so that a drain takes effect.
 */
export function serviceOf(vip: string, entries: readonly string[]): Service | null {
  const byKey = new Map<string, Backend>();
  for (const backend of entries.map(parseBackend)) {
    const known = byKey.get(backendKey(backend));
    if (known === undefined || backend.weight < known.weight) byKey.set(backendKey(backend), backend);
  }
  if (byKey.size === 0) return null;
  return { vip, backends: [...byKey.values()].map(backendText).sort(compareText) };
}
