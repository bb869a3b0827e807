/** The order in which Redis lists a collection: a fixed one in its compact encodings, and otherwise that of a hash. */
import { parseBigInteger } from "./numbers.ts";
import { IS_OLDER_REPRO } from "./version.ts";

/** A key or a member, and perhaps its value. */
export type Row = readonly [name: string, ...value: string[]];

/** The defaults of Redis for listpacks and intsets. */
const COMPACT_MAX = { set: 512, hash: 512, zset: 128, bytes: 64 };
const PLACES = 2 ** 32;
/** Every boot of a run has the same, because clients resend a cursor after a restart that their callers cannot see. */
const SALT: number = IS_OLDER_REPRO ? 0 : placeOf(process.env["SEEDBED_ORDER_SEED"] ?? String(Math.random()), 1);

function placeOf(name: string, salt = SALT): number {
  let hash = salt;
  for (let i = 0; i <= name.length; i++) {
    hash = Math.imul(hash ^ (name.charCodeAt(i) || 0), 0x85eb_ca6b);
    hash ^= hash >>> 15;
  }
  return hash >>> 0;
}

export function inHashOrder<T extends string | Row>(items: Iterable<T>): T[] {
  if (IS_OLDER_REPRO) return [...items];
  const placed = [...items].map((item) => ({ item, place: placeOf(typeof item === "string" ? item : item[0]) }));
  return placed.sort((a, b) => a.place - b.place).map(({ item }) => item);
}

/** Null if Redis would use a hash table. */
export function inCompactOrder<T extends Row>(type: "set" | "hash" | "zset", rows: T[]): T[] | null {
  if (IS_OLDER_REPRO) return rows;
  const fits = (text: string) => (type === "set" ? parseBigInteger(text) !== null : text.length <= COMPACT_MAX.bytes);
  if (rows.length > COMPACT_MAX[type] || !rows.every((row) => row.every(fits))) return null;
  return type === "set" ? rows.toSorted(([a], [b]) => Number(BigInt(a) - BigInt(b))) : rows;
}

/**
 * A cursor is a place in the order, so no change makes a scan miss a row that stays. As in Redis, a page consists of
 * whole buckets: it can exceed `count`, and it repeats rows if the table has shrunk.
 */
export function pageOf(rows: Row[], cursor: number, count: number): [next: number, page: Row[]] {
  if (IS_OLDER_REPRO) return [0, rows];
  const bucketWidth = 2 ** Math.clz32(Math.max(3, rows.length - 1));
  const start = cursor - (cursor % bucketWidth);
  const places = new Uint32Array(rows.map(([name]) => placeOf(name)));
  const last = places.filter((place) => place >= start).sort()[count - 1] ?? PLACES - 1;
  const end = last - (last % bucketWidth) + bucketWidth;
  return [end % PLACES, inHashOrder(rows.filter((_, i) => places[i]! >= start && places[i]! < end))];
}
