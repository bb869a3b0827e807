/** A leaseholder finds the intents of a large transaction, whose record has spans in place of keys. */
import type { Bytes } from "../kit/byte-string.ts";
import { intersection } from "../ranges/keys.ts";
import type { Call } from "../ranges/service.ts";
import { demand, type Leaseholder } from "./leaseholder.ts";
import type { RequestOf, Response } from "./protocol.ts";
import { serveResolve } from "./serve-writes.ts";

/** One request looks at this many rows, or stops earlier with this many bytes of keys. */
const ROWS_MAX = 16_384;
const KEY_BYTES_MAX = 262_144;

/** Every intent of a committed transaction was applied before its commit, so the read misses none. */
export async function serveResolveSpan(
  holder: Leaseholder,
  request: RequestOf<"resolve-span">,
  call: Call,
): Promise<Response> {
  const { tenure } = holder;
  const { txn, timestamp } = request;
  demand(request.span.start === call.key, "A request must be routed by its first key.");
  const span = intersection(request.span, tenure.bounds);
  const keys: Bytes[] = [];
  let { end } = tenure.bounds;
  let bytes = 0;
  let visited = 0;
  await tenure.read([span], null, (rows) =>
    rows.scan(span, (key, { intent }) => {
      const isFull = visited++ === ROWS_MAX || bytes >= KEY_BYTES_MAX;
      if (isFull) end = key;
      else if (intent?.owner.id === txn) {
        keys.push(key);
        bytes += key.length;
      }
      return !isFull;
    }),
  );
  if (keys.length > 0) await serveResolve(holder, { kind: "resolve", txn, timestamp, keys });
  return { kind: "done", end, timestamp: 0 };
}
