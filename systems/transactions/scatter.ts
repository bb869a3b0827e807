/** Helpers that send transaction requests, including those whose keys span several ranges. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span } from "../ranges/keys.ts";
import type { Router } from "../ranges/service.ts";
import { PROTOCOL, type Request, type Response } from "./protocol.ts";

export async function send(router: Router, key: Bytes, request: Request): Promise<Response> {
  return (await router.send(PROTOCOL, key, request)).response;
}

/** Narrows a response to the expected kind, and throws if it has another. */
export function expected<Kind extends Response["kind"]>(
  response: Response,
  kind: Kind,
): Extract<Response, { readonly kind: Kind }> {
  if (response.kind !== kind) throw new Error(`A range answered "${response.kind}" instead of "${kind}".`);
  return response as Extract<Response, { readonly kind: Kind }>;
}

/**
 * Groups items, which must be in key order, by range, and calls `act` on all groups in parallel. The cached range
 * bounds may be stale, so `act` returns the items that it did not handle, and those are grouped again.
 */
export async function scatter<T>(
  router: Router,
  items: readonly T[],
  keyOf: (item: T) => Bytes,
  act: (key: Bytes, group: readonly T[]) => Promise<readonly T[]>,
): Promise<void> {
  const groups: T[][] = [];
  let bounds: Span | null = null;
  for (const item of items) {
    if (bounds === null || !contains(bounds, keyOf(item))) {
      bounds = await router.boundsOf(PROTOCOL.prefix, keyOf(item));
      groups.push([]);
    }
    groups.at(-1)!.push(item);
  }
  await Promise.all(groups.map(async (group) => scatter(router, await act(keyOf(group[0]!), group), keyOf, act)));
}

/** Divides items, in order, into batches of at most `bytesMax` bytes. A larger item gets a batch of its own. */
export function batchesOf<T>(items: readonly T[], bytesOf: (item: T) => number, bytesMax: number): T[][] {
  const batches: T[][] = [];
  let bytes = Infinity;
  for (const item of items) {
    const size = bytesOf(item);
    bytes += size;
    if (bytes > bytesMax) {
      batches.push([]);
      bytes = size;
    }
    batches.at(-1)!.push(item);
  }
  return batches;
}

/** Commits all intents of a transaction within the spans at `timestamp`, or discards them if that is null. */
export async function resolveSpans(
  router: Router,
  txn: Bytes,
  timestamp: Timestamp | null,
  spans: readonly Span[],
): Promise<void> {
  for (const { start: first, end } of spans) {
    for (let start: Bytes | null = first; start !== null && contains({ start, end }, start); )
      start = expected(
        await send(router, start, { kind: "resolve-span", txn, timestamp, span: { start, end } }),
        "done",
      ).end;
  }
}

/**
 * Commits a transaction's intents on the given keys at `timestamp`, or discards them if that is null. The keys must be
 * in ascending order.
 */
export function resolveIntents(
  router: Router,
  txn: Bytes,
  timestamp: Timestamp | null,
  keys: readonly Bytes[],
): Promise<void> {
  return scatter(
    router,
    keys,
    (key) => key,
    async (first, group) => {
      const { end } = expected(await send(router, first, { kind: "resolve", txn, timestamp, keys: group }), "done");
      return group.filter((key) => end !== null && key >= end);
    },
  );
}
