/** Defines `Store`, the interface through which episodes read and restore the data of a server or a SQLite file. */
import type { PlainJson } from "../checkers/history.ts";
import type { State } from "../checkers/states/state.ts";
import type { Host } from "../sim/host.ts";
import type { CatalogEntry } from "./kit/statement.ts";

/**
 * A snapshot of a store's data. `state` is the part that is compared; a store may add whatever it needs for restoring.
 */
export type Snapshot = { readonly state: State };

/** The next value of each sequence or auto-increment counter, by name. */
export type Counts = ReadonlyMap<string, bigint>;

/**
 * Reads and restores the data of one server. The methods run on the client's host, one at a time, and throw StoreError
 * on failure.
 */
export type Store<S extends Snapshot = Snapshot> = {
  /** Returns a snapshot of the committed data, or null if a program's open transaction prevents reading it. */
  read(): Promise<S | null>;
  /**
   * Restores the snapshot `wanted`. `now` is a snapshot that has just been read. Counters of generated keys should not
   * be reset.
   */
  restore(wanted: S, now: S): Promise<void>;
  /** True if the programs must be stopped in order to restore `wanted`. They are restarted afterwards. */
  needsBoot?(wanted: S, now: S): boolean;
  /**
   * Describes the schema as of the last `read`, to refine what statements read and write. Without this method,
   * statements that depend on the schema have unknown effects.
   */
  catalog?(): Promise<readonly CatalogEntry[]>;
  counters?(): Promise<Counts>;
  setCounters?(counts: Counts): Promise<void>;
  /**
   * Executes a program's request again, if `server` names this store's host. `request` is the request's decoded text.
   */
  repeat?(server: string, request: string): Promise<void>;
  /** Describes the locks that programs hold outside transactions, as phrases such as "the advisory lock 7". */
  locks?(): Promise<readonly string[]>;
};

/**
 * Tables with more rows than this are assumed to hold reference data, and are not compared. Reading them in every
 * episode would take most of the time.
 */
export const ROWS_MAX = 5_000;

/** Thrown when a store's data cannot be read or restored. The run's verdict is then unknown. */
export class StoreError extends Error {}

export type StoreContext = {
  /** The simulated host of the test's client, from which the store connects to its server. */
  readonly host: Host;
  /** Returns true if any program has a transaction open. */
  readonly hasOpenTransaction: () => boolean;
  /** Reports data that episodes leave untested, with the reason. */
  readonly onGap: (subject: string, reason: string) => void;
  /** Called with the name of each table that has more than ROWS_MAX rows. */
  readonly onLarge?: (word: string) => void;
  /** Reports data that episodes do not compare, as a text of the form "place (reason)". */
  readonly onLeftOut: (what: string) => void;
};

/**
 * Parses text that holds a JSON object or array, so that it is compared field by field: some fields may differ between
 * identical executions. Returns any other text unchanged.
 */
export function valueIn(text: string | null): PlainJson {
  if (text === null || !/^\s*[[{]/.test(text)) return text;
  try {
    return JSON.parse(text) as PlainJson;
  } catch {
    return text;
  }
}
