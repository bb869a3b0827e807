/** Answers range requests: which records, in which order, how many. */
import { compareBytes } from "./bytes.ts";
import type { Work } from "./engine.ts";
import type { KeyRange } from "./key-index.ts";
import { type KeyValue, headerAt, type Message } from "./messages.ts";
import type { RangeOptions, RangeResult } from "./mvcc.ts";

type RangeRequest = Message<"RangeRequest">;

/** The store, or a transaction that is under way. */
export type Readable = {
  readonly revision: number;
  range(range: KeyRange, options?: RangeOptions): Work<RangeResult>;
};

/** Throws EtcdError for a revision that cannot be read. */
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

/** What is filtered or sorted has to be read whole. One record above the limit shows that there are more. */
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

/** Records that are equal in the target stay in the order of their keys, whichever way the others go. */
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
