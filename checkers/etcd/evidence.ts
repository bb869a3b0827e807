/**
 * What a history of clients of the etcd store says: answered requests, watches, and the log of changes that the watches
 * give together.
 *
 * A request's completion has `{ asked, answered }`, both as etcd's records in JSON without zero values. That of a watch
 * has what it was sent: `{ from, responses: [{ events }], progress }`, and the `key`, `range_end` and `filters` that it asked for; none: everything.
 * An operation that took several has `{ requests: [{ method, asked, answered }], watches }`.
 */
import { type HistoryEvent, type Operation, pairOperations, type PlainJson } from "../history.ts";
import { type Change, deleted } from "./model.ts";
import { type Fields, type KeyValue, listOf, partsOf, rangeOf, textOf } from "./requests.ts";
import { RevisionLog } from "./revision-log.ts";

export type Answered = {
  readonly operation: Operation;
  /** "kv/put", "kv/txn", … */
  readonly method: string;
  readonly asked: Fields;
  readonly answered: Fields;
  /** Of the store when it was executed. */
  readonly revision: number;
};

export type WatchedEvent = Change & { readonly previous: KeyValue | null };

export type Watched = {
  readonly operation: Operation;
  /** The first revision that it asked for. */
  readonly from: number;
  /** Whether it had asked for this change. */
  readonly isWanted: (change: Change) => boolean;
  /** It had asked for every change. */
  readonly isWhole: boolean;
  readonly responses: readonly (readonly WatchedEvent[])[];
  /** The member has said that everything up to here was sent; 0: nothing. */
  readonly progress: number;
};

export type Evidence = {
  readonly answers: readonly Answered[];
  readonly watches: readonly Watched[];
  readonly log: RevisionLog;
  /** What members said of their records: lists of hashes with their revisions. */
  readonly hashes: readonly Operation[];
  /** When processes began to give up a lock or a lease, whatever came of it. */
  readonly ends: readonly { readonly process: number; readonly callUs: number }[];
  /** Requests that certainly took no effect. */
  readonly failed: readonly PlainJson[];
  /** How many requests may have written a key and kept its value, by key. */
  readonly kept: ReadonlyMap<string, number>;
};

/** By these a process takes a lock, or wins an election. */
export const HOLDS: readonly string[] = ["lock/lock", "election/campaign"];

/** By these a process gives up a lock, an election or a lease. */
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
 * Of each revision what the first watch was sent that has seen it, each change once. The others have to agree, and what
 * comes twice is for watches.ts to judge.
 */
function unionOf(watches: readonly Watched[]): ReadonlyMap<number, readonly Change[]> {
  const log = new Map<number, readonly Change[]>();
  for (const { responses } of watches.filter(({ isWhole }) => isWhole)) {
    for (const [revision, changes] of revisionsOf(responses.flat())) {
      // A transaction may write a key and then delete it.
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

/** What the invocations of failed operations asked for. */
function failedOf(events: readonly HistoryEvent[]): readonly PlainJson[] {
  const asked = new Map<number, PlainJson>();
  const failed: PlainJson[] = [];
  for (const { process, type, value } of events) {
    if (type === "invoke") asked.set(process, value);
    else if (type === "fail") failed.push(asked.get(process) ?? null);
  }
  return failed;
}

/** The keys of a lock or an election are not known before its answer: their prefix stands for them. */
function keysWrittenBy(event: HistoryEvent): readonly string[] {
  if (event.type !== "invoke") return [];
  if (HOLDS.includes(event.f)) return [`${textOf((event.value as Fields)["name"])}/`];
  return putsOf(event).map(({ key }) => textOf(key));
}

/** An operation of several requests that names a key and a value writes it. */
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

/** In whatever order. */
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

/** For a violation: which operation, and when. */
export function nameOf({ process, f, returnUs }: Operation): string {
  return `process ${process}, ${f}, completed at ${(returnUs / 1000).toFixed(1)} ms`;
}
