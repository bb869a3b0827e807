/** Executes range requests: reads the records, then filters, sorts and limits them. */
import { compareBytes } from "./bytes.ts";
import type { Work } from "./engine.ts";
import type { KeyRange } from "./key-index.ts";
import { type KeyValue, headerAt, type Message } from "./messages.ts";
import type { RangeOptions, RangeResult } from "./mvcc.ts";

type RangeRequest = Message<"RangeRequest">;

/** A source of records for a range request: the store, or a transaction in progress. */
export type Readable = {
  readonly revision: number;
  range(range: KeyRange, options?: RangeOptions): Work<RangeResult>;
};

/** Executes a range request. Throws EtcdError for a compacted or future revision. */
export function* answerRange(from: Readable, request: RangeRequest): Work<Message<"RangeResponse">> {
  const { limit, revision } = request;
  const result = yield* from.range(request, { revision, limit: readLimitOf(request), isCountOnly: request.count_only });
  const selected = sorted(request, result.kvs.filter(filterOf(request)));
  const hasMore = limit > 0 && selected.length > limit;
  const kvs = hasMore ? selected.slice(0, limit) : selected;
  return {
    header: headerAt(from.revision),
    kvs: request.keys_only ? kvs.map((kv) => ({ ...kv, value: "" })) : kvs,
    more: hasMore,
    count: result.count,
  };
}

/**
 * Returns the number of records to read, where 0 means all. A filtered or sorted range must be read in full. Otherwise,
 * one record beyond the limit reveals whether there are more.
 */
function readLimitOf(request: RangeRequest): number {
  const { limit, sort_order: order } = request;
  const isFiltered =
    request.min_mod_revision !== 0 ||
    request.max_mod_revision !== 0 ||
    request.min_create_revision !== 0 ||
    request.max_create_revision !== 0;
  return limit <= 0 || isFiltered || order !== "NONE" ? 0 : limit + 1;
}

function filterOf(request: RangeRequest): (kv: KeyValue) => boolean {
  const isBetween = (revision: number, min: number, max: number): boolean =>
    (min === 0 || revision >= min) && (max === 0 || revision <= max);
  return (kv) =>
    isBetween(kv.mod_revision, request.min_mod_revision, request.max_mod_revision) &&
    isBetween(kv.create_revision, request.min_create_revision, request.max_create_revision);
}

/** Sorts records as the request specifies. Ties stay in ascending key order, even in a descending sort. */
function sorted(
  { sort_order: order, sort_target: target }: RangeRequest,
  kvs: readonly KeyValue[],
): readonly KeyValue[] {
  if (order === "NONE" && target === "KEY") return kvs;
  const compare = COMPARISONS[target];
  return [...kvs].sort(order === "DESCEND" ? (a, b) => compare(b, a) : compare);
}

const COMPARISONS: {
  readonly [target in RangeRequest["sort_target"]]: (a: KeyValue, b: KeyValue) => number;
} = {
  KEY: (a, b) => compareBytes(a.key, b.key),
  VERSION: (a, b) => a.version - b.version,
  CREATE: (a, b) => a.create_revision - b.create_revision,
  MOD: (a, b) => a.mod_revision - b.mod_revision,
  VALUE: (a, b) => compareBytes(a.value, b.value),
};
