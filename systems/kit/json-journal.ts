/** A `Journal` for users' systems: its records are JSON, and their state changes only once a record is durable. */
import type { Host } from "../../sim/host.ts";
import { withFolders } from "./demands.ts";
import { Journal } from "./journal.ts";
import { strictJson } from "./strict-json.ts";

/** The options of `openJournal`. */
export type JsonJournalOptions<Entry, Result = unknown> = {
  /**
   * Changes your state by a copy of one record, synchronously. It is called in order: for the stored records during
   * `openJournal`, and then for each appended one once that is durable. An error crashes the host.
   */
  readonly apply: (record: Entry) => Result;
  /**
   * Records from which `apply` rebuilds the present state. They replace the stored ones, also at each boot. If one is
   * not JSON data, the host crashes and the stored ones stay, so validate a record before you append it.
   */
  readonly snapshot: () => Iterable<Entry>;
  /** A directory directly below the root, for this journal alone. Default: "/journal". */
  readonly folder?: string;
  /** The journal is compacted when it is larger than this, and than its last snapshot. Default: 65,536. */
  readonly bytesMax?: number;
};

/** An open journal. */
export type JsonJournal<Entry, Result = unknown> = {
  /**
   * Resolves to the result of `apply`, once the record is durable. Concurrent records share a sync. Throws TypeError
   * for what JSON cannot hold, such as a Map, bytes or NaN. Undefined fields are left out.
   */
  append(record: Entry): Promise<Result>;
};

/**
 * Loads a journal of JSON records, or creates it. After a kill or a power loss, it has all records that were applied,
 * and possibly the next ones that were appended, each whole and once. It waits while the disk is full, repeats failed
 * reads, and exits at other disk errors. It has no redundancy: if the disk damages synced data, records are lost
 * without an error.
 */
export async function openJournal<Entry, Result = unknown>(
  host: Host,
  options: JsonJournalOptions<Entry, Result>,
): Promise<JsonJournal<Entry, Result>> {
  const { apply, snapshot, folder = "/journal", bytesMax = 65_536 } = options;
  if (!/^\/[^/]+$/.test(folder))
    throw new RangeError(`openJournal(): folder must be like "/journal", but is "${folder}".`);
  if (!(bytesMax >= 0)) throw new RangeError(`openJournal(): bytesMax must be at least 0, but is ${bytesMax}.`);
  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  const encode = (record: Entry, source: string): Uint8Array =>
    encoder.encode(strictJson(record, `The records of ${source}`));
  const applyBytes = (bytes: Uint8Array): Result => apply(JSON.parse(decoder.decode(bytes)));
  const loaded: Uint8Array[] = [];
  const unapplied = new Set<Uint8Array>();
  const journal = await withFolders(host, [folder], () =>
    Journal.open(host, {
      folder,
      name: folder.slice(1),
      bytesMax,
      // An empty record begins each snapshot, and discards the records of older files that a crash has left.
      absorb: (bytes) => {
        if (bytes.length === 0) loaded.length = 0;
        else loaded.push(bytes);
        return true;
      },
      snapshot: () => {
        // The first snapshot is taken when loading has ended.
        for (const bytes of loaded.splice(0)) applyBytes(bytes);
        const records = Array.from(snapshot(), (record) => encode(record, `snapshot() for ${folder}`));
        return [new Uint8Array(0), ...records, ...unapplied];
      },
    }),
  );
  return {
    append(record) {
      const bytes = encode(record, folder);
      unapplied.add(bytes);
      const durable = journal.append(bytes);
      return new Promise((resolve) =>
        host.spawn("apply", async () => {
          await durable;
          unapplied.delete(bytes);
          resolve(applyBytes(bytes));
        }),
      );
    },
  };
}
