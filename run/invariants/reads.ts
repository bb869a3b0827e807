/**
 * Records which values an invariant reads, by giving it proxies of the states. A failure shows these values, and a read
 * of a field that no state has reveals a misspelt name. Proxies are slow, so only a few evaluations use them.
 */
import { showCompactly } from "../../checkers/differences.ts";
import { pathTo } from "./copies.ts";

/** A value that an invariant has read. `value` is undefined if nothing was at that path. */
export type Read = {
  readonly host: string;
  readonly isPrevious: boolean;
  readonly path: string;
  readonly value: unknown;
};

type Place = Omit<Read, "value">;

/** A list or a set of at most this many scalars is recorded as a single read, instead of one read for each element. */
const SHORT_MAX = 8;
const READS_SHOWN_MAX = 4;
const STATES_SHOWN_MAX = 7;

export class Reads {
  /**
   * The field names that the invariant has read on an object that lacks them. Names with digits are omitted, because
   * they are probably the keys of a dictionary.
   */
  readonly missing: Set<string> = new Set();
  /** The index in `calls` of the last client call that the invariant has read, or -1 if it has read none. */
  lastCall = -1;
  readonly #all: Read[] = [];
  readonly #readsMax: number;

  /** Once more than `readsMax` reads are recorded, each further read throws, which ends the evaluation. */
  constructor(readsMax: number) {
    this.#readsMax = readsMax;
  }

  /** Wraps a part of a state, so that each scalar that the invariant reads in it is recorded with its path. */
  follow(value: unknown, place: Place): unknown {
    if (this.#all.length > this.#readsMax) throw new RangeError("The invariant has read too many values.");
    if (isShort(value)) {
      this.#all.push({ ...place, value });
      return value;
    }
    const at = (key: unknown): Place => ({ ...place, path: pathTo(place.path, key) });
    if (value instanceof Map || value instanceof Set) return this.#followCollection(value, at);
    return new Proxy(Array.isArray(value) ? [...value] : { ...(value as object) }, {
      get: (target, key) => {
        const isOwn = Object.hasOwn(target, key);
        if (typeof key === "symbol" || (!isOwn && key in target)) return Reflect.get(target, key);
        if (!isOwn && /^[A-Za-z_]+$/.test(key) && key !== "toJSON") this.missing.add(key);
        return this.follow(Reflect.get(target, key), at(key));
      },
    });
  }

  #followCollection(collection: Map<unknown, unknown> | Set<unknown>, at: (key: unknown) => Place): unknown {
    const get = (key: unknown): unknown =>
      this.follow(collection instanceof Map ? collection.get(key) : collection.has(key) || undefined, at(key));
    const has = (key: unknown): boolean => get(key) !== undefined || collection.has(key);
    if (collection instanceof Set) return Object.assign(new Set(collection), { has });
    function* entries(): Generator<[unknown, unknown]> {
      for (const key of collection.keys()) yield [key, get(key)];
    }
    function* values(): Generator<unknown> {
      for (const key of collection.keys()) yield get(key);
    }
    return Object.assign(new Map(collection), { get, has, entries, values, [Symbol.iterator]: entries });
  }

  /**
   * Returns the last few values that were read of each state. An invariant usually stops at the first violation, so
   * these are the values that show it. One that adds up values does not, so the last reads that differ from those of
   * `held`, its evaluation before the latest change, are added.
   */
  last(held: Reads = this): Read[][] {
    const textOf = ({ host, path, value }: Read): string => `${host} ${path} ${showCompactly(value)}`;
    const known = new Set(held.#all.map(textOf));
    const fresh = new Set(this.#all.filter((read) => !known.has(textOf(read))).slice(-READS_SHOWN_MAX));
    const lastPath = this.#all.at(-1)?.path;
    // Only the newest reads of each state are kept. If the last read was of `log[5]`, the invariant probably compared it
    // with `log[5]` of other states. It may have read those long before, as when it copies a log with `[...log]`. So
    // append all reads of that path again, which makes them the newest.
    const ordered = [...this.#all, ...this.#all.filter(({ path }) => path === lastPath)];
    const isPassedOver = passedOverIn(this.#all);
    const byState = new Map<string, Map<string, Read>>();
    for (const read of ordered.reverse()) {
      if (read.value === undefined && isPassedOver(read)) continue;
      const name = `${read.host} ${read.isPrevious}`;
      const reads = byState.get(name) ?? new Map<string, Read>();
      if (
        (reads.size < READS_SHOWN_MAX || fresh.has(read)) &&
        byState.size + Number(reads.size === 0) <= STATES_SHOWN_MAX
      )
        byState.set(name, reads.set(read.path, read));
    }
    const byRelevance = (x: Read, y: Read): number => Number(isPassedOver(x)) - Number(isPassedOver(y));
    return [...byState.values()]
      .map((reads) => [...reads.values()].reverse().sort(byRelevance))
      .reverse()
      .sort((x, y) => byRelevance(x[0]!, y[0]!));
  }
}

/**
 * Returns a predicate for reads that are probably irrelevant to a violation. For example, if the last read was of
 * `log[5]`, and that path was read in several states, then the reads of `log[0]` to `log[4]` only led up to it.
 */
function passedOverIn(all: readonly Read[]): (read: Read) => boolean {
  const isKey = (part: string): boolean => /^\[|\d/.test(part);
  const partsOf = ({ path }: Read): string[] => path.match(/\[[^\]]*\]|[^.[]+/g) ?? [];
  const key = all.slice(-1).flatMap(partsOf).findLast(isKey);
  const ofKey = key === undefined ? [] : all.filter((read) => partsOf(read).includes(key));
  if (new Set(ofKey.map(({ host }) => host)).size < 2) return () => false;
  const collections = new Set(ofKey.map((read) => partsOf(read)[0]));
  return (read) => {
    const parts = partsOf(read);
    return collections.has(parts[0]) && !parts.includes(key!) && parts.slice(1).some(isKey);
  };
}

/** Describes the values that were read of one state, as in `n1 (down): term is 3, log[2] is absent`. */
export function describeReads(reads: readonly Read[], down: readonly string[]): string {
  const { host, isPrevious } = reads[0]!; // `Reads.last` returns no empty list.
  const label = isPrevious ? `${host} before` : down.includes(host) ? `${host} (down)` : host;
  const verb = isPrevious ? "was" : "is";
  return `${label}: ${reads.map(({ path, value }) => `${path || "the state"} ${verb} ${showCompactly(value)}`).join(", ")}`;
}

function isShort(value: unknown): boolean {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return true;
  if (value instanceof Set) return value.size <= SHORT_MAX && isShort([...value]);
  return Array.isArray(value) && value.length <= SHORT_MAX && value.every((item) => Object(item) !== item);
}
