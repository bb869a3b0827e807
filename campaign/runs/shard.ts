/**
 * A shard is one part of a campaign that several machines share. A run's shard depends only on its scenario and seed,
 * so the machines need no coordination.
 */
import { crc32 } from "node:zlib";
import { type RunName, replacedSeed } from "./run-name.ts";

/** One of `count` shards of a campaign. `index` counts from 0. */
export type Shard = { readonly index: number; readonly count: number };

/**
 * Returns the index of the shard that a run belongs to. Consecutive seeds go to consecutive shards, so the shards are
 * balanced even with few seeds.
 */
export function shardNumber({ scenario, seed: name, corpusId }: RunName, count: number): number {
  // A follow-up run belongs to the shard of the seed that it replaces, even if the base itself ends in "/follow".
  const seed = replacedSeed(name);
  if (seed !== name) return shardNumber({ scenario, seed, ...(corpusId !== undefined && { corpusId }) }, count);
  const digits = /\d{1,15}$/.exec(seed)?.[0] ?? "";
  const rest = `${scenario}\0${corpusId ?? ""}\0${seed.slice(0, seed.length - digits.length)}`;
  return ((crc32(rest) >>> 0) + Number(digits)) % count;
}

export function isInShard(run: RunName, { index, count }: Shard): boolean {
  return count === 1 || shardNumber(run, count) === index;
}

export function formatShard({ index, count }: Shard): string {
  return `${index}/${count}`;
}

/**
 * Parses `index/count`, or returns null if the text is invalid. `N/N` means `0/N`, so that counting from 1 (as vitest
 * and Playwright do) and counting from 0 (as Kubernetes does) both cover every run exactly once.
 */
export function parseShard(text: string): Shard | null {
  const match = /^(\d{1,6})\/(\d{1,6})$/.exec(text);
  if (match === null) return null;
  const index = Number(match[1]);
  const count = Number(match[2]);
  return count > 0 && index <= count ? { index: index % count, count } : null;
}
