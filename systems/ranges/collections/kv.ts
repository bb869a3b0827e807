/** The client of the key-value collection. */
import { unknownOptionText } from "../../../sim/unknown-options.ts";
import { arrayOfBytes, type Bytes, textOfBytes } from "../../kit/byte-string.ts";
import { RangesError } from "../errors.ts";
import { KEY_BYTES_MAX } from "../keys.ts";
import type { Router } from "../service.ts";
import { bytesOfData, bytesOfName, type Data, expectKind, requireInteger, withoutEffect } from "./data.ts";
import { KV_PROTOCOL, type KvRequest, type KvResponse } from "./kv-service.ts";

export type KvEntry = { readonly key: string; readonly value: Uint8Array };

/**
 * The bounds of a scan: keys from `start` (default: the first key) up to but excluding `end`, at most `limit` of them
 * (default: 1,000).
 */
export type KvScan = { readonly start?: string; readonly end?: string; readonly limit?: number };

/**
 * A client of the key-value collection. Operations on one key are linearizable. Every call may reject with RangesError.
 */
export type KvCollection = {
  /** Returns the key's value, or null if the key is absent. */
  get(key: string): Promise<Uint8Array | null>;
  put(key: string, value: Data): Promise<void>;
  delete(key: string): Promise<void>;
  /**
   * Sets the key to `value` if its current value is `expected`, and returns whether it did. For both arguments, null
   * means an absent key.
   */
  compareAndSwap(key: string, expected: Data | null, value: Data | null): Promise<boolean>;
  /**
   * Returns entries in the order of their keys' UTF-8 bytes. A scan is not a snapshot: each key, present or absent, is
   * read at some instant during the call, and no earlier than the keys before it.
   */
  scan(scan?: KvScan): Promise<KvEntry[]>;
};

const SCAN_LIMIT = 1_000;
const SCAN_OPTIONS: readonly string[] = ["start", "end", "limit"];

export function kvCollection(router: Router): KvCollection {
  const keyOf = (key: string): Bytes => bytesOfName(key, KEY_BYTES_MAX);
  const optional = (data: Data | null): Bytes | null => (data === null ? null : bytesOfData(data));
  const send = async (key: Bytes, request: KvRequest): Promise<KvResponse> =>
    (await router.send(KV_PROTOCOL, key, request)).response;
  return {
    get: async (key) => {
      const { value } = expectKind(await withoutEffect(send(keyOf(key), { kind: "get" })), "value");
      return value === null ? null : arrayOfBytes(value);
    },
    put: async (key, value) => void (await send(keyOf(key), { kind: "set", value: bytesOfData(value) })),
    delete: async (key) => void (await send(keyOf(key), { kind: "set", value: null })),
    compareAndSwap: async (key, expected, value) => {
      const request = { kind: "swap", expected: optional(expected), value: optional(value) } as const;
      return expectKind(await send(keyOf(key), request), "changed").isChanged;
    },
    scan: async (scan = {}) => {
      requireScan(scan);
      const limit = requireInteger("limit", scan.limit ?? SCAN_LIMIT, 0);
      const end = scan.end === undefined ? null : keyOf(scan.end);
      const entries: KvEntry[] = [];
      let from = keyOf(scan.start ?? "");
      while ((end === null || from < end) && entries.length < limit) {
        const request = { kind: "scan", end, limit: limit - entries.length } as const;
        const { pairs, next } = expectKind(await withoutEffect(send(from, request)), "page");
        for (const { key, value } of pairs) entries.push({ key: textOfBytes(key), value: arrayOfBytes(value) });
        if (next === null) break;
        from = next;
      }
      return entries;
    },
  };
}

/**
 * Rejects unknown scan options. Ignoring an option, such as the `prefix` that transactional scans accept, would return
 * keys that the caller did not request.
 */
function requireScan(scan: KvScan): void {
  const options = SCAN_OPTIONS.join(", ");
  if (typeof scan !== "object" || scan === null)
    throw new RangesError("invalid", `A scan takes an object with the options ${options}.`);
  const unknown = Object.keys(scan).find((name) => !SCAN_OPTIONS.includes(name));
  if (unknown !== undefined) throw new RangesError("invalid", unknownOptionText("A scan", unknown, SCAN_OPTIONS));
}
