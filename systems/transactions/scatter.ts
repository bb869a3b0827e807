/** Requests that span ranges. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span } from "../ranges/keys.ts";
import type { Router } from "../ranges/service.ts";
import { PROTOCOL, type Request, type Response } from "./protocol.ts";

export async function send(router: Router, key: Bytes, request: Request): Promise<Response> {
  return (await router.send(PROTOCOL, key, request)).response;
}

/** Returns a response of the kind that its request must have. */
export function expected<Kind extends Response["kind"]>(
  response: Response,
  kind: Kind,
): Extract<Response, { readonly kind: Kind }> {
  if (response.kind !== kind) throw new Error(`A range answered "${response.kind}" instead of "${kind}".`);
  return response as Extract<Response, { readonly kind: Kind }>;
}

/**
 * Groups ascending items by range and calls `act` for all groups in parallel. It returns what is left of its group, as the
 * cached bounds may be stale.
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

/** Divides items, in their order, into batches of at most `bytesMax`. A larger item is a batch of its own. */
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

/** As `resolveIntents`, for all intents of the transaction within the spans. */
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

/** Turns a transaction's intents on ascending keys into versions at `timestamp`, or (null) discards them. */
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
