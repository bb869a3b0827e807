/** Converts S3 objects and SQS queues into the collections of rows that episodes compare. */
import { createHash } from "node:crypto";
import type { Collection, Row, State } from "../../checkers/states/state.ts";
import { plainText } from "../../runtime/text/message-text.ts";
import { valueIn } from "../store.ts";
import { type Buckets, storedOf } from "./s3.ts";
import type { QueueState } from "./sqs-queues.ts";

const TEXT_BYTES_MAX = 1 << 16;

/**
 * Returns one collection for each top-level folder of a bucket, and one for each queue without a consumer. The messages
 * of other queues are only counted, as jobs.
 */
export function stateOf(buckets: Buckets, queues: ReadonlyMap<string, QueueState>, nowMs: number): State {
  const collections = new Map<string, Collection & { readonly rows: Row[] }>();
  const add = (name: string, row: Row, traits: Partial<Collection>): void => {
    if (!collections.has(name)) collections.set(name, { ...traits, name, rows: [] });
    collections.get(name)!.rows.push(row);
  };
  for (const [bucket, objects] of buckets)
    for (const [key, object] of objects) {
      const name = `${bucket}/${/^[^/\d]*\//.exec(key)?.[0] ?? ""}* in S3`;
      add(name, { key, value: contentOf(object.body), ...storedOf(object) }, { word: bucket, key: ["key"] });
    }
  for (const [queue, { isPolled, contents }] of queues) {
    const { messages } = contents;
    // The messages of a queue without a consumer are results, and are compared by content. Those of a polled queue are
    // unfinished work, and are only counted.
    if (!isPolled)
      for (const { body, attributes, group = null } of messages)
        add(`${queue} in SQS`, { body: valueIn(body), attributes, group }, { word: queue });
    for (const isDelayed of isPolled ? [false, true] : []) {
      const value = messages.filter(({ visibleMs }) => visibleMs > nowMs === isDelayed).length;
      const traits = { word: queue, key: ["key"], isJobs: true, isDelayed };
      if (value > 0) add(isDelayed ? "delayed jobs" : "unfinished jobs", { key: queue, value }, traits);
    }
  }
  return [...collections.values()];
}

function contentOf(bytes: Buffer): Row[string] {
  if (bytes.length <= TEXT_BYTES_MAX && plainText(bytes) !== null) return valueIn(bytes.toString());
  return `<${bytes.length} bytes, SHA-256 ${createHash("sha256").update(bytes).digest("hex").slice(0, 16)}>`;
}
