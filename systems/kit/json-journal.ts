/** A `Journal` for users' systems: its records are JSON, and their state changes only once a record is durable. */
import { libraryBehavioursOn } from "../../sim/library-behaviours.ts";
import { type Host, JOURNAL_STEP } from "../../sim/host.ts";
import { ApplyTurns } from "./apply-turns.ts";
import { discardPromise, mismatch, withFolders } from "./demands.ts";
import { Journal } from "./journal.ts";
import { FORMAT, loadSealed, sealOf } from "./sealed-journal.ts";
import { depthMaxOn, strictJson } from "./strict-json.ts";
import { warnOfUnknown } from "./unknown-options.ts";

/** The options of `openJournal`. */
export type JsonJournalOptions<Entry, Result = unknown> = {
  /**
   * Changes your state by a copy of one record. It is called in order: for the stored records during `openJournal`,
   * and then for each appended one once that is durable. An error crashes the host. If it returns a promise, the next
   * record waits up to 1 s for that, no snapshot is taken meanwhile, and a rejection is that of `append`.
   */
  readonly apply: (record: Entry) => Result;
  /**
   * Records from which `apply` rebuilds the present state. They replace the stored ones, also at each boot. If the
   * result is no iterable of JSON data, the host crashes and the stored ones stay, so validate a record before you
   * append it.
   */
  readonly snapshot: () => Iterable<Entry>;
  /** A directory directly below the root, for this journal alone. Default: "/journal". */
  readonly folder?: string;
  /** The journal is compacted when it is larger than this, and than its last snapshot. Default: 65,536. */
  readonly bytesMax?: number;
  /**
   * Opens damaged files instead of refusing them. `apply` gets their intact records, so any record may be missing. A
   * warning names each such file, and a copy stays as `NAME.damaged` until you remove it. Default: false.
   */
  readonly skipsDamage?: boolean;
};

/** An open journal. */
export type JsonJournal<Entry, Result = unknown> = {
  /**
   * Resolves to the result of `apply`, once the record is durable. Concurrent records share a sync. Throws TypeError
   * for what JSON cannot hold, such as a Map, bytes or NaN, and RangeError for more than 1,000 levels of nesting.
   * Undefined fields are left out.
   */
  append(record: Entry): Promise<Result>;
};

/**
 * Declares narrower results of `append` for some kinds of record, as in
 * `openJournal<Entry, unknown, [[{ op: "add" }, number]]>`. The compiler checks `apply` only against the common result.
 */
type Overloads<Entry, Kinds> = Kinds extends [[infer Kind, infer Result], ...infer Rest]
  ? JsonJournal<Entry & Kind, Result> & Overloads<Entry, Rest>
  : unknown;

/**
 * Loads a journal of JSON records, or creates it. After a kill or a power loss, it has all records that were applied,
 * and possibly the next ones that were appended, each whole and once. It waits while the disk is full, repeats failed
 * reads, and exits at other disk errors. It rejects damage that a crash cannot explain, and leaves the files unchanged.
 * Each boot writes a new snapshot, so it waits until that fits next to the stored files.
 */
export function openJournal<Entry, Result = unknown>(
  host: Host,
  options: JsonJournalOptions<Entry, Result>,
): Promise<JsonJournal<Entry, Result>>;
export function openJournal<Entry, Result, Kinds extends [kind: unknown, result: Result][]>(
  host: Host,
  options: JsonJournalOptions<Entry, Result>,
): Promise<Overloads<Entry, Kinds> & JsonJournal<Entry, Result>>;
export async function openJournal<Entry, Result>(
  host: Host,
  options: JsonJournalOptions<Entry, Result>,
): Promise<JsonJournal<Entry, Result>> {
  const { folder = "/journal", bytesMax = 65_536 } = options;
  warnOfUnknown(host, "openJournal", options, { names: "apply snapshot folder bytesMax skipsDamage" });
  if (!/^\/[^/]+$/.test(folder))
    throw new RangeError(`openJournal(): folder must be like "/journal", but is "${folder}".`);
  if (!(bytesMax >= 0)) throw new RangeError(`openJournal(): bytesMax must be at least 0, but is ${bytesMax}.`);
  const { guardsJournalCallbacks, sealsJournals, awaitsJournalApply } = libraryBehavioursOn(host);
  const { apply, snapshot } = guardsJournalCallbacks ? guarded(options, folder, awaitsJournalApply) : options;
  const encoder = new TextEncoder();
  const decoder = new TextDecoder();
  let loaded: string[] = [];
  const turns = awaitsJournalApply ? new ApplyTurns(host, folder) : undefined;
  const unapplied = new Set<Uint8Array>();
  const load = async (names: readonly string[]): Promise<void> => {
    loaded = await loadSealed(host, names, { folder, skipsDamage: options.skipsDamage === true });
    host.observe(JOURNAL_STEP, () => ({ verb: "load", folder, json: `[${loaded}]` }));
  };
  const journal = await withFolders(host, [folder], () =>
    Journal.open(host, {
      folder,
      name: folder.slice(1),
      bytesMax,
      ...(sealsJournals ? { load, sealOf } : {}),
      // In repros of 0.6.0, an empty record begins each snapshot, and discards the records of older files.
      absorb: (bytes) => {
        if (bytes.length === 0) loaded.length = 0;
        else loaded.push(decoder.decode(bytes));
        return true;
      },
      // The first snapshot is taken when loading has ended.
      beforeSnapshot: () => turns?.restore(loaded, (json) => apply(JSON.parse(json))) ?? true,
      snapshot: () => {
        const stored = loaded.splice(0);
        if (turns === undefined) for (const json of stored) apply(JSON.parse(json));
        // Its depth has no limit, because it may wrap records, or hold those that 0.6.0 accepted.
        const textOf = (one: Entry): string => strictJson(one, `The records of snapshot() for ${folder}`);
        // Only a boot cannot put off its snapshot. If changes may still be under way, it keeps the stored records.
        const records = stored.length > 0 && turns?.isComplete() === false ? stored : Array.from(snapshot(), textOf);
        return [...[sealsJournals ? FORMAT : "", ...records].map((text) => encoder.encode(text)), ...unapplied];
      },
    }),
  );
  const append = (record: Entry): Promise<Result> => {
    const json = strictJson(record, `The records of ${folder}`, undefined, depthMaxOn(host));
    const bytes = encoder.encode(json);
    unapplied.add(bytes);
    host.observe(JOURNAL_STEP, () => ({ verb: "append", folder, json }));
    const durable = journal.append(bytes);
    return new Promise((resolve) =>
      host.spawn("apply", async () => {
        await durable;
        const task = (): Result => {
          unapplied.delete(bytes);
          host.observe(JOURNAL_STEP, () => ({ verb: "apply", folder, json }));
          const result = apply(JSON.parse(json));
          resolve(result);
          return result;
        };
        if (turns === undefined) task();
        else turns.add(task);
      }),
    );
  };
  return { append };
}

/** The callbacks, which throw TypeError for a mistake that would leave records out of a snapshot. */
function guarded<Entry, Result>(
  { apply, snapshot }: JsonJournalOptions<Entry, Result>,
  folder: string,
  mayBeAsync: boolean,
): JsonJournalOptions<Entry, Result> {
  let mistake: TypeError | undefined;
  let previous: unknown;
  const refuse = (what: string, expected: string, found: unknown): never => {
    mistake = new TypeError(`${mismatch(`${what} for ${folder}`, expected, found)} The stored records are kept.`);
    throw mistake;
  };
  // Async functions and generators have this tag.
  const tag = Object(apply)[Symbol.toStringTag];
  if (typeof apply !== "function" || (tag !== undefined && !(mayBeAsync && tag === "AsyncFunction")))
    refuse("apply", mayBeAsync ? "a function that is no generator" : "a synchronous function", apply);
  if (typeof snapshot !== "function") refuse("snapshot", "a function", snapshot);
  return {
    apply: (record) => {
      const result = apply(record);
      return !mayBeAsync && discardPromise(result) ? refuse("apply()", "a synchronous result", result) : result;
    },
    snapshot: () => {
      // The program may have survived the error with `onUncaught`.
      if (mistake !== undefined) throw mistake;
      const records = snapshot();
      if (discardPromise(records) || typeof records !== "object" || !(Symbol.iterator in Object(records)))
        refuse("snapshot()", "an array or another iterable of records", records);
      const iterator = records[Symbol.iterator]();
      if (iterator === previous) refuse("snapshot()", "a new iterator at each call", records);
      previous = iterator;
      return { [Symbol.iterator]: () => iterator };
    },
  };
}
