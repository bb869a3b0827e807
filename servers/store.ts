/** What episodes need of each place that holds data. */
import type { PlainJson } from "../checkers/history.ts";
import type { State } from "../checkers/states/state.ts";
import type { Host } from "../sim/host.ts";
import type { CatalogEntry } from "./kit/statement.ts";

/** It may hold more than the state: whatever the store needs to restore it. */
export type Snapshot = { readonly state: State };

/** The next value of each counter of generated keys. */
export type Counts = ReadonlyMap<string, bigint>;

/** Its methods run on the client's host, one at a time. They throw StoreError. */
export type Store<S extends Snapshot = Snapshot> = {
  /** The committed data. A program's transaction may be open meanwhile; null if that keeps the data from being read. */
  read(): Promise<S | null>;
  /** Turns the data from `now`, which was just read, back into `wanted`. Counters of generated keys should go on. */
  restore(wanted: S, now: S): Promise<void>;
  /** Whether the programs must be down for that. They boot again afterwards. */
  needsBoot?(wanted: S, now: S): boolean;
  /** What the schema adds to statements, as of the last `read`. Without it, those that need it are unknown. */
  catalog?(): Promise<readonly CatalogEntry[]>;
  counters?(): Promise<Counts>;
  setCounters?(counts: Counts): Promise<void>;
  /** Runs a request of a program again, if `server` is its own. `request` is the text of its decoder. */
  repeat?(server: string, request: string): Promise<void>;
  /** The locks that programs hold outside of transactions, as phrases such as "an advisory lock". */
  locks?(): Promise<readonly string[]>;
};

/** Larger tables hold reference data. Reading them for every episode would take most of the time. */
export const ROWS_MAX = 5_000;

/** The data cannot be read or restored. The message says why, and the run is unknown. */
export class StoreError extends Error {}

export type StoreContext = {
  /** The client's host. */
  readonly host: Host;
  /** Whether any program has a transaction open. */
  readonly hasOpenTransaction: () => boolean;
  /** Reports data that episodes do not cover. */
  readonly onGap: (subject: string, reason: string) => void;
  /** Names a table with more than ROWS_MAX rows. */
  readonly onLarge?: (word: string) => void;
  /** Reports data that is not compared, as "place (reason)". */
  readonly onLeftOut: (what: string) => void;
};

/** A JSON object or list in a text is compared by its parts, since some of them may be noise. */
export function valueIn(text: string | null): PlainJson {
  if (text === null || !/^\s*[[{]/.test(text)) return text;
  try {
    return JSON.parse(text) as PlainJson;
  } catch {
    return text;
  }
}
