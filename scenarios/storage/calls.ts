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

/** Returns the exclusive upper bound just after `key`, or `end` if that is lower. A null `end` means no bound. */
function endAfter(key: string, end: string | null): string {
  return end !== null && end <= key ? end : `${key}\0`;
}

/** Converts entries to byte strings, then overwrites their arrays to expose an engine that still uses them. */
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

  /**
   * Records that a batch is about to be written, and returns its id. If the write succeeds, publish "written" with that
   * id.
   */
  submit(changes: readonly Change[]): number {
    this.publish({ type: "submit", id: ++this.#lastId, changes });
    return this.#lastId;
  }

  /**
   * Records that a read, a flush or the creation of a snapshot is about to begin, and returns its id. For a snapshot,
   * publish "pinned" with that id once it exists.
   */
  begin(): number {
    this.publish({ type: "begin", id: ++this.#lastId });
    return this.#lastId;
  }

  /** Reads a key and publishes the result. If `reader` reads from a snapshot, pass that snapshot's `id`. */
  async get(reader: Reader, space: string, key: string, id: number = this.begin()): Promise<void> {
    this.publish({ type: "got", id, space, key, value: await reader.get(space, key) });
  }

  /**
   * Runs a scan and publishes its results. `pins` is true if creating the iterator takes a snapshot. If `reader` reads
   * from an existing snapshot, pass that snapshot's `id`.
   */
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

  /**
   * Runs the steps of a scan, and publishes the key range that each step covers. `from` and `to` bound the unread rest.
   */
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
