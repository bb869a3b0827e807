/** Resolves the intents of a large transaction, whose record lists spans instead of keys, by scanning those spans. */
import type { Bytes } from "../kit/byte-string.ts";
import { intersection } from "../ranges/keys.ts";
import { type Call, scanPending } from "../ranges/service.ts";
import { requireValid, type Leaseholder } from "./leaseholder.ts";
import type { RequestOf, Response } from "./protocol.ts";
import { bytesOfValues } from "./rows.ts";
import { serveResolve } from "./serve-writes.ts";

/** Maximum number of rows that one request scans. It stops earlier at the following limits on key and value bytes. */
const ROWS_MAX = 16_384;
const KEY_BYTES_MAX = 262_144;
const VALUE_BYTES_MAX = 4_194_304;

/**
 * Finds and resolves a transaction's intents in the first part of a span. All intents of a committed transaction were
 * applied before its commit, so the scan misses none.
 */
export async function serveResolveSpan(
  holder: Leaseholder,
  request: RequestOf<"resolve-span">,
  call: Call,
): Promise<Response> {
  const { period } = holder;
  const { txn, timestamp } = request;
  requireValid(request.span.start === call.key, "A request must be routed by its first key.");
  const span = intersection(request.span, period.bounds);
  const keys: Bytes[] = [];
  let { end } = period.bounds;
  let bytes = 0;
  let valueBytes = 0;
  let visited = 0;
  await period.read([span], null, (rows) =>
    scanPending(rows, span, (key, row) => {
      const isFull = visited++ === ROWS_MAX || bytes >= KEY_BYTES_MAX || valueBytes >= VALUE_BYTES_MAX;
      valueBytes += bytesOfValues(row);
      if (isFull) end = key;
      else if (row.intent?.owner.id === txn) {
        keys.push(key);
        bytes += key.length;
      }
      return !isFull;
    }),
  );
  if (keys.length > 0) await serveResolve(holder, { kind: "resolve", txn, timestamp, keys });
  return { kind: "done", end, timestamp: 0 };
}
