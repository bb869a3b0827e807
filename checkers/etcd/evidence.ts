/**
 * Extracts what the checkers need from a history of etcd clients: the completed requests, the watches, and the log of
 * changes that the watches reveal together.
 *
 * The output of a request is `{ asked, answered }`: etcd's request and response as JSON without zero values. The output
 * of a watch has what it received, `{ from, responses: [{ events }], progress }`, and the `key`, `range_end` and
 * `filters` that it requested. Without these three, it watches everything. The output of an operation that made several
 * requests is `{ requests: [{ method, asked, answered }], watches }`.
 */
import { type HistoryEvent, type Operation, pairOperations, type PlainJson } from "../history.ts";
import { type Change, deleted } from "./model.ts";
import { type Fields, type KeyValue, listOf, partsOf, rangeOf, textOf } from "./requests.ts";
import { RevisionLog } from "./revision-log.ts";

export type Answered = {
  readonly operation: Operation;
  /** The API method, such as "kv/put" or "kv/txn". */
  readonly method: string;
  readonly asked: Fields;
  readonly answered: Fields;
  /** The store's revision in the response header, or 0 if the response has none. */
  readonly revision: number;
};

export type WatchedEvent = Change & { readonly previous: KeyValue | null };

export type Watched = {
  readonly operation: Operation;
  /** The revision at which the watch was requested to start. */
  readonly from: number;
  /** Returns true if the change matches the watch's key range and filters. */
  readonly isWanted: (change: Change) => boolean;
  /** True if the watch covers all keys and has no filters. */
  readonly isWhole: boolean;
  readonly responses: readonly (readonly WatchedEvent[])[];
  /** The revision up to which the member has reported that all events were sent. 0 if it sent no such report. */
  readonly progress: number;
};

export type Evidence = {
  readonly answers: readonly Answered[];
  readonly watches: readonly Watched[];
  readonly log: RevisionLog;
  /** The "hashes" operations. The output of each lists the members' hashes of their keys, with the revisions. */
  readonly hashes: readonly Operation[];
  /** The times at which processes invoked an unlock, a resignation or a lease revocation, whatever the outcome. */
  readonly ends: readonly { readonly process: number; readonly callUs: number }[];
  /** The requests that are known to have had no effect. */
  readonly failed: readonly PlainJson[];
  /** For each key, the number of invoked puts with `ignore_value`, which write the key's current value again. */
  readonly kept: ReadonlyMap<string, number>;
};

/** The methods with which a process acquires a lock or wins an election. */
export const HOLDS: readonly string[] = ["lock/lock", "election/campaign"];

/** The methods with which a process releases a lock, resigns from an election or revokes a lease. */
export const ENDS: readonly string[] = ["lock/unlock", "election/resign", "lease/revoke"];

export function readEvidence(events: readonly HistoryEvent[]): Evidence {
  const operations = pairOperations(events).filter(({ isPending }) => !isPending);
  const watches = operations.flatMap(watchesOf);
  const hashes = operations.filter(({ f }) => f === "hashes");
  const answers = operations.flatMap(answersOf);
  const ends = events
    .filter(({ type, f }) => type === "invoke" && ENDS.includes(f))
    .map(({ process, timeUs }) => ({ process, callUs: timeUs }));
  const log = new RevisionLog(unionOf(watches), events.flatMap(keysWrittenBy));
  return { answers, watches, hashes, log, ends, failed: failedOf(events), kept: keptOf(events) };
}

function answersOf(operation: Operation): readonly Answered[] {
  if (operation.f === "watch" || operation.f === "hashes") return [];
  const { requests, ...single } = operation.output as Fields;
  const all = requests === undefined ? [{ method: operation.f, ...single }] : listOf(requests);
  return all.map((request) => {
    const { method, asked, answered } = request as { method: string; asked: Fields; answered: Fields };
    const header = (answered["header"] ?? {}) as Fields;
    return { operation, method, asked, answered, revision: Number(header["revision"] ?? 0) };
  });
}

function watchesOf(operation: Operation): readonly Watched[] {
  const output = operation.output as Fields;
  const all = operation.f === "watch" ? [output] : operation.f === "hashes" ? [] : listOf(output["watches"]);
  return all.map((watch) => watchedOf(operation, watch));
}

function watchedOf(operation: Operation, watch: Fields): Watched {
  const { from, responses, progress, key = "", range_end = "", filters = [] } = watch;
  const sent = listOf(responses).map(({ events }) => listOf(events).map(eventOf));
  const unwanted = (filters as readonly string[]).map((filter) => filter.slice("NO".length));
  const isInRange = rangeOf({ key, range_end });
  return {
    operation,
    from: Number(from),
    isWanted: ({ type, kv }) => isInRange(kv.key) && !unwanted.includes(type),
    isWhole: key === "" && unwanted.length === 0,
    responses: sent,
    progress: Number(progress),
  };
}

export function eventOf({ type, kv, prev_kv }: Fields): WatchedEvent {
  const made = keyValueOf(kv as Fields);
  const previous = prev_kv === undefined ? null : keyValueOf(prev_kv as Fields);
  if (type === "DELETE") return { type, kv: deleted(made.key, made.mod_revision), previous };
  return { type: "PUT", kv: made, previous };
}

function keyValueOf(fields: Fields): KeyValue {
  const numberOf = (name: string): number => Number(fields[name] ?? 0);
  return {
    key: textOf(fields["key"]),
    value: textOf(fields["value"]),
    create_revision: numberOf("create_revision"),
    mod_revision: numberOf("mod_revision"),
    version: numberOf("version"),
    lease: textOf(fields["lease"]),
  };
}

/**
 * Merges the watches of all keys into one log. Each revision gets its changes, without duplicates, from the first watch
 * that received it. watches.ts checks that the other watches agree, and reports duplicates.
 */
function unionOf(watches: readonly Watched[]): ReadonlyMap<number, readonly Change[]> {
  const log = new Map<number, readonly Change[]>();
  for (const { responses } of watches.filter(({ isWhole }) => isWhole)) {
    for (const [revision, changes] of revisionsOf(responses.flat())) {
      // Compare whole changes, not just keys: a transaction may write a key and then delete it.
      const isFirst = (change: Change, i: number): boolean =>
        changes.findIndex((other) => isSameChange(change, other)) === i;
      if (!log.has(revision)) log.set(revision, changes.filter(isFirst));
    }
  }
  return log;
}

export function revisionsOf(events: readonly WatchedEvent[]): ReadonlyMap<number, readonly Change[]> {
  const revisions = new Map<number, Change[]>();
  for (const { type, kv } of events) {
    const known = revisions.get(kv.mod_revision);
    if (known === undefined) revisions.set(kv.mod_revision, [{ type, kv }]);
    else known.push({ type, kv });
  }
  return revisions;
}

/** Returns the invocation values of the operations that completed with `fail`. */
function failedOf(events: readonly HistoryEvent[]): readonly PlainJson[] {
  const asked = new Map<number, PlainJson>();
  const failed: PlainJson[] = [];
  for (const { process, type, value } of events) {
    if (type === "invoke") asked.set(process, value);
    else if (type === "fail") failed.push(asked.get(process) ?? null);
  }
  return failed;
}

/**
 * Returns the keys that an invocation may write. The key of a lock or an election is not known before the response, so
 * its prefix is returned instead.
 */
function keysWrittenBy(event: HistoryEvent): readonly string[] {
  if (event.type !== "invoke") return [];
  if (HOLDS.includes(event.f)) return [`${textOf((event.value as Fields)["name"])}/`];
  return putsOf(event).map(({ key }) => textOf(key));
}

/**
 * Returns the puts of an invocation. An operation of several requests counts as a put if it has a `key` and a `value`.
 */
function putsOf({ f, value }: HistoryEvent): readonly Fields[] {
  const { key, value: written } = (value ?? {}) as Fields;
  return f === "kv/put" || (key !== undefined && written !== undefined)
    ? [value as Fields]
    : partsOf("request_put", value);
}

function keptOf(events: readonly HistoryEvent[]): ReadonlyMap<string, number> {
  const kept = new Map<string, number>();
  for (const event of events) {
    if (event.type !== "invoke") continue;
    for (const { key, ignore_value } of putsOf(event))
      if (ignore_value === true) kept.set(textOf(key), 1 + (kept.get(textOf(key)) ?? 0));
  }
  return kept;
}

/** True if both lists contain the same changes, in any order. */
export function isSameChanges(some: readonly Change[], others: readonly Change[]): boolean {
  const isWithin = (part: readonly Change[], whole: readonly Change[]): boolean =>
    part.every((change) => whole.some((other) => isSameChange(change, other)));
  return some.length === others.length && isWithin(some, others) && isWithin(others, some);
}

function isSameChange(one: Change, other: Change): boolean {
  return one.type === other.type && isSameRecord(one.kv, other.kv);
}

export function isSameRecord(one: KeyValue, other: KeyValue): boolean {
  const isSameText = one.key === other.key && one.value === other.value && one.lease === other.lease;
  const isSameAge = one.create_revision === other.create_revision && one.mod_revision === other.mod_revision;
  return isSameText && isSameAge && one.version === other.version;
}

/** Describes an operation for a violation message: its process, its function and its completion time. */
export function nameOf({ process, f, returnUs }: Operation): string {
  return `process ${process}, ${f}, completed at ${(returnUs / 1000).toFixed(1)} ms`;
}
