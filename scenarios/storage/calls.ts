/** Makes calls to a store, and publishes what the caller saw for the commit model. */
import type { CallRecord, Change, Contents } from "../../checkers/storage/record.ts";
import type { Channel, Host } from "../../sim/host.ts";
import { arrayOfBytes, bytesOfArray, compareBytes } from "../../systems/kit/byte-string.ts";
import type { Cursor, Entry, KeyRange } from "../../systems/storage/store.ts";
import type { RangeSpec, ScanSpec } from "./draw.ts";
import type { Reader } from "./engine.ts";

function keyRangeOf({ reverse, ...bounds }: RangeSpec): KeyRange {
  return { reverse, ...Object.fromEntries(Object.entries(bounds).map(([name, key]) => [name, arrayOfBytes(key)])) };
}

function later(a: string, b: string): string {
  return compareBytes(a, b) > 0 ? a : b;
}

/** The end of a range whose last key is `key`, unless `end` comes first. */
function endAfter(key: string, end: string | null): string {
  return end !== null && end <= key ? end : `${key}\0`;
}

/** Overwrites the arrays, which belong to the caller: an engine that still uses them returns wrong results. */
function take(entries: readonly Entry[]): [string, string][] {
  const taken = entries.map(([key, value]): [string, string] => [bytesOfArray(key), bytesOfArray(value)]);
  for (const entry of entries) for (const array of entry) array.fill(0x3f);
  return taken;
}

export class Calls {
  readonly host: Host;
  readonly #channel: Channel<CallRecord>;
  #lastId = 0;

  constructor(host: Host) {
    this.host = host;
    this.#channel = host.channel("storage-call");
  }

  publish(record: CallRecord): void {
    this.#channel.publish(record);
  }

  /** Call it right before a write. Publish "written" with the id if the write takes effect. */
  submit(changes: readonly Change[]): number {
    this.publish({ type: "submit", id: ++this.#lastId, changes });
    return this.#lastId;
  }

  /** Call it right before a read, a flush or the creation of a snapshot. Publish "pinned" once a snapshot exists. */
  begin(): number {
    this.publish({ type: "begin", id: ++this.#lastId });
    return this.#lastId;
  }

  /** `id` is that of a snapshot, if `reader` is one. */
  async get(reader: Reader, space: string, key: string, id: number = this.begin()): Promise<void> {
    this.publish({ type: "got", id, space, key, value: await reader.get(space, key) });
  }

  /** `pins`: the iterator takes a snapshot when it is created. `id` is as for `get`. */
  async scan(reader: Reader, spec: ScanSpec, pins: boolean, id: number = this.begin()): Promise<void> {
    const cursor = reader.iterator(spec.space, keyRangeOf(spec.range));
    if (pins) this.publish({ type: "pinned", id });
    try {
      await this.#follow(cursor, spec, id);
    } finally {
      cursor.close();
    }
  }

  async contents(reader: Reader, spaces: readonly string[]): Promise<Contents> {
    const contents: Record<string, [string, string][]> = {};
    for (const space of spaces) {
      const cursor = reader.iterator(space, {});
      contents[space] = [];
      for (let part = await cursor.nextMany(64); part.length > 0; part = await cursor.nextMany(64))
        contents[space].push(...take(part));
      cursor.close();
    }
    return contents;
  }

  /** Publishes each part of the range that the cursor passes. `from` and `to` enclose what is left of it. */
  async #follow(cursor: Cursor, { space, range, steps }: ScanSpec, id: number): Promise<void> {
    const isReverse = range.reverse;
    const first = range.gte ?? (range.gt === undefined ? "" : `${range.gt}\0`);
    const end = range.lte === undefined ? (range.lt ?? null) : `${range.lte}\0`;
    let from = first;
    let to = end;
    for (const { pauseUs, count, seek } of steps) {
      if (pauseUs > 0) await this.host.timers.sleep(pauseUs);
      if (seek !== undefined) {
        cursor.seek(arrayOfBytes(seek));
        if (isReverse) to = endAfter(seek, end);
        else from = later(seek, first);
      }
      const entries = take(await cursor.nextMany(count));
      this.host.always(entries.length <= count, "a cursor returns at most the requested number of entries");
      const last = entries.at(-1)?.[0];
      if (last === undefined) return this.publish({ type: "scanned", id, space, from, to, isReverse, entries });
      const passed = isReverse ? { from: later(last, from), to } : { from, to: endAfter(last, to) };
      this.publish({ type: "scanned", id, space, ...passed, isReverse, entries });
      if (isReverse) to = last;
      else from = `${last}\0`;
    }
  }
}
