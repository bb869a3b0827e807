/**
 * Caches state-level definitions without parameters, so that each is evaluated once per state being checked. This
 * matters for the expressions that an INSTANCE substitutes for variables, which are used many times.
 *
 * A cached value is valid for one state array and one epoch of the machine. The epoch changes whenever such an array's
 * contents may have changed. Impure definitions, and states that are still being built, are never cached.
 */
import type { Value } from "../values/types.ts";
import { entityLevel, isImpure } from "./levels.ts";
import type { Machine, State } from "./machine.ts";
import type { DefinitionEntity } from "./scope.ts";

/** The last value of a state-level definition, with the state and the epoch for which it is valid. */
export type CachedValue = { state: State | undefined; epoch: number; value: Value | undefined };

export function isCacheable(definition: DefinitionEntity): boolean {
  return definition.up === undefined && entityLevel(definition) === 1 && !isImpure(definition);
}

/**
 * Creates a definition's three cache entries: for a step's current state, for its next state, and for a state evaluated
 * without a step.
 */
export function createCacheEntries(): readonly CachedValue[] {
  return [0, 1, 2].map(() => ({ state: undefined, epoch: 0, value: undefined }));
}

/** Returns the index of the cache entry for the state being evaluated, or -1 if that state may still change. */
export function cacheIndexOf(m: Machine): number {
  const { current } = m;
  if (current === m.target) return -1;
  if (current === m.next) return m.nextEpoch === 0 ? -1 : 1;
  if (m.epoch === 0) return -1;
  return m.next.length === 0 ? 2 : 0;
}

/** Returns the cached value if it is valid for the state being evaluated, and undefined otherwise. */
export function cachedValue(cache: CachedValue, m: Machine, at: number): Value | undefined {
  return cache.state === m.current && cache.epoch === epochOf(m, at) ? cache.value : undefined;
}

function epochOf(m: Machine, at: number): number {
  return at === 1 ? m.nextEpoch : m.epoch;
}

export function cacheValue(cache: CachedValue, m: Machine, at: number, value: Value): void {
  cache.state = m.current;
  cache.epoch = epochOf(m, at);
  cache.value = value;
}
