/** Reads the rows of a table, all of them or through an index. */
import type { Bytes } from "../../kit/byte-string.ts";
import { type KeyValue, type Reader, TRANSACTION_LIMITS } from "../../transactions/index.ts";
import type { Index, Table } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import type { Execution } from "../execution.ts";
import { ABSENT } from "./keys.ts";
import { decodeRow, ScannedRow, type StoredRow } from "./rows.ts";

/** One end of an index range. `part` is a value encoded by `keyPart`. */
export type Bound = { readonly part: Bytes; readonly isInclusive: boolean };

export type Access = {
  readonly index: Index;
  /**
   * The key prefixes to scan, in ascending order. Each concatenates the `keyPart`s of non-null values for the index's
   * leading columns.
   */
  readonly prefixes: readonly Bytes[];
  /** The number of index columns that each of `prefixes` covers. */
  readonly length: number;
  /**
   * `low` and `high` bound the first index column after the prefix. If either is given, rows with a null in that column
   * are excluded.
   */
  readonly low?: Bound | null;
  readonly high?: Bound | null;
  readonly isBackward?: boolean;
  /** The number of rows that the caller expects to read. It only sets the size of the first page of the scan. */
  readonly limitHint?: number | undefined;
};

/**
 * Maximum length of an index key. It is one byte below the store's limit, so that a scan bound truncated to the store's
 * limit still selects the same keys.
 */
export const KEY_BYTES_MAX: number = TRANSACTION_LIMITS.keyBytes - 1;
const LOOKUPS_MAX = 256;

/**
 * Yields batches of a table's rows in the order of the index in `access`. If `access` is null, yields all rows in the
 * order of their stored keys.
 */
export async function* scanTable(
  execution: Execution,
  table: Table,
  access: Access | null,
  reader: Reader = execution.reader,
): AsyncGenerator<StoredRow[], void> {
  for await (const page of access === null
    ? reader.pages({ prefix: table.prefix })
    : entriesOf(execution, reader, access)) {
    if (access === null || access.index.isClustered) {
      await execution.checkpoint();
      yield page.map(({ key, value }) =>
        page.length === 1 ? decodeRow(table, key, value) : new ScannedRow(table, key, value),
      );
      continue;
    }
    // Fetch the rows in smaller batches, because a page holds many small index entries, and their rows may be large.
    for (let at = 0; at < page.length; at += LOOKUPS_MAX) {
      await execution.checkpoint();
      const keys = page.slice(at, at + LOOKUPS_MAX).map(({ value }) => table.prefix + value);
      const values = await reader.getMany(keys);
      if (values.includes(null)) throw new SqlError("XX002", `index "${access.index.name}" has an entry without a row`);
      yield values.map((stored, position) => decodeRow(table, keys[position]!, stored!));
    }
  }
}

async function* entriesOf(execution: Execution, reader: Reader, access: Access): AsyncGenerator<KeyValue[], void> {
  const { index, low, high, isBackward = false, limitHint = Infinity } = access;
  const prefixes = access.prefixes.map((prefix) => index.prefix + prefix).filter((key) => key.length <= KEY_BYTES_MAX);
  if (isBackward) prefixes.reverse();
  if (index.isUnique && access.length === index.columns.length) {
    for (let at = 0; at < prefixes.length; at += LOOKUPS_MAX) {
      const values = await reader.getMany(prefixes.slice(at, at + LOOKUPS_MAX));
      const page: KeyValue[] = [];
      for (const [offset, value] of values.entries())
        if (value !== null) page.push({ key: prefixes[at + offset]!, value });
      if (page.length > 0) yield page;
      else await execution.checkpoint();
    }
    return;
  }
  const from = low ? low.part + (low.isInclusive ? "" : "\xff") : "";
  const to = high ? high.part + (high.isInclusive ? "\xff" : "") : low ? ABSENT : "\xff";
  const size = limitHint <= LOOKUPS_MAX ? { firstPageSize: Math.max(limitHint, 1) } : {};
  const cut = (bound: Bytes): Bytes => bound.slice(0, TRANSACTION_LIMITS.keyBytes);
  for (const prefix of prefixes) {
    yield* reader.pages({ start: cut(prefix + from), end: cut(prefix + to), isBackward, ...size });
    await execution.checkpoint();
  }
}
