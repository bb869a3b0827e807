/** Reads the rows of a table, all of them or through an index. */
import type { Bytes } from "../../kit/byte-string.ts";
import { type KeyValue, type Reader, TRANSACTION_LIMITS } from "../../transactions/index.ts";
import type { Index, Table } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import type { Execution } from "../execution.ts";
import { ABSENT } from "./keys.ts";
import { decodeRow, ScannedRow, type StoredRow } from "./rows.ts";

/** `part` comes from `keyPart`. */
export type Bound = { readonly part: Bytes; readonly isInclusive: boolean };

export type Access = {
  readonly index: Index;
  /** Values of the leading columns, each as its concatenated `keyPart`s, without nulls. They ascend. */
  readonly prefixes: readonly Bytes[];
  /** The number of columns in each prefix. */
  readonly length: number;
  /** On the next column. A bound excludes nulls. */
  readonly low?: Bound | null;
  readonly high?: Bound | null;
  readonly isBackward?: boolean;
  /** How many rows the caller expects to need. */
  readonly limitHint?: number | undefined;
};

/** One byte below the store's limit, so that a bound that is cut to that limit selects the same keys. */
export const KEY_BYTES_MAX: number = TRANSACTION_LIMITS.keyBytes - 1;
const LOOKUPS_MAX = 256;

/** In the order of the index, or else of the primary key. */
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
    // Entries are small and their rows may be large.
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
