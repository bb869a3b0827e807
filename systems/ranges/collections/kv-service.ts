/** The server side of the key-value collection, which stores one row per key. */
import type { Bytes } from "../../kit/byte-string.ts";
import { FLAG, listOf, nullable, struct, UINT, union } from "../../kit/shape.ts";
import { intersection, KEY, PREFIXES, type Span, spanOf, WHOLE_KEY } from "../keys.ts";
import type { Protocol, ReadRows, Service } from "../service.ts";
import { PAGE_BYTES, ROW_OVERHEAD_BYTES, VALUE } from "./data.ts";

/** A write to one key. A null `value` deletes the key, and a null `expected` requires that the key is absent. */
type Change =
  | { readonly kind: "set"; readonly value: Bytes | null }
  | { readonly kind: "swap"; readonly expected: Bytes | null; readonly value: Bytes | null };

export type KvRequest =
  | Change
  | { readonly kind: "get" }
  | { readonly kind: "scan"; readonly end: Bytes | null; readonly limit: number };

type Pair = { readonly key: Bytes; readonly value: Bytes };

export type KvResponse =
  | { readonly kind: "value"; readonly value: Bytes | null }
  | { readonly kind: "changed"; readonly isChanged: boolean }
  /** A page of a scan. `next` is the key at which the scan continues, or null if it is complete. */
  | { readonly kind: "page"; readonly pairs: readonly Pair[]; readonly next: Bytes | null };

type KvCommand = { readonly key: Bytes; readonly change: Change };

const OPTIONAL = nullable(VALUE);
const CHANGES = { set: { value: OPTIONAL }, swap: { expected: OPTIONAL, value: OPTIONAL } };

export const KV_PROTOCOL: Protocol<KvRequest, KvResponse> = {
  prefix: PREFIXES.kv,
  request: union<KvRequest>({ ...CHANGES, get: {}, scan: { end: nullable(KEY), limit: UINT } }),
  response: union<KvResponse>({
    value: { value: OPTIONAL },
    changed: { isChanged: FLAG },
    page: { pairs: listOf(struct<Pair>({ key: KEY, value: VALUE })), next: nullable(WHOLE_KEY) },
  }),
};

export function kvService(): Service<Bytes, KvRequest, KvResponse, KvCommand> {
  return {
    ...KV_PROTOCOL,
    row: VALUE,
    command: struct<KvCommand>({ key: KEY, change: union<Change>(CHANGES) }),
    addsData: ({ kind }) => kind === "set" || kind === "swap",
    open: (period) => ({
      handle: (request, call) => {
        const { key } = call;
        if (request.kind === "get")
          return period.read([spanOf(key)], null, (rows) => ({ kind: "value", value: rows.get(key) ?? null }));
        if (request.kind === "scan") {
          const span = intersection(period.bounds, { start: key, end: request.end });
          return period.read([span], null, (rows) => readPage(rows, span, request));
        }
        // Even a swap whose comparison fails goes through the Raft log, so that its result is recorded and a delayed
        // duplicate cannot succeed.
        return period.write([], () => ({ command: { key, change: request } }), call);
      },
    }),
    apply: (rows, { key, change }) => {
      if (change.kind === "swap" && change.expected !== (rows.get(key) ?? null))
        return { kind: "changed", isChanged: false };
      if (change.value === null) rows.delete(key);
      else rows.put(key, change.value);
      return { kind: "changed", isChanged: true };
    },
  };
}

function readPage(rows: ReadRows<Bytes>, span: Span, { end, limit }: KvRequest & { kind: "scan" }): KvResponse {
  const pairs: Pair[] = [];
  let next = span.end === end ? null : span.end;
  let bytes = 0;
  rows.scan(span, (key, value) => {
    if (pairs.length >= limit || bytes >= PAGE_BYTES) {
      next = key;
      return false;
    }
    pairs.push({ key, value });
    bytes += key.length + value.length + ROW_OVERHEAD_BYTES;
    return true;
  });
  return { kind: "page", pairs, next };
}
