/**
 * A sweep deletes a span of rows from all ranges that hold part of it. Every write of such rows carries a deadline,
 * after which ranges reject it. A sweep runs only after all those deadlines, so a delayed write cannot leave a row
 * behind.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import type { HybridClock, Timestamp } from "../../kit/hybrid-clock.ts";
import { type Fields, UINT } from "../../kit/shape.ts";
import { RetryError } from "../errors.ts";
import { intersection, KEY } from "../keys.ts";
import type { Applying, Protocol, Router, Rows } from "../service.ts";
import { expectKind } from "./data.ts";

export type Sweep = { readonly kind: "sweep"; readonly end: Bytes; readonly after: Timestamp };
/** The response to a sweep request: the rows before `end` have been deleted, and the sweep continues from there. */
export type Swept = { readonly kind: "swept"; readonly end: Bytes };

export const SWEEP_FIELDS: Fields<Omit<Sweep, "kind">> = { end: KEY, after: UINT };

/**
 * Deletes the rows from `start` to `request.end`, one range at a time. The router's clock must already be past
 * `request.after`.
 */
export async function sweep<Request, Response extends { readonly kind: string }>(
  router: Router,
  protocol: Protocol<Request | Sweep, Response | Swept>,
  start: Bytes,
  request: Sweep,
): Promise<void> {
  for (let key = start; key < request.end; ) {
    const { response } = await router.send(protocol, key, request);
    key = (expectKind(response, "swept") as Swept).end;
  }
}

/**
 * Advances the leaseholder's clock to `after`, so that the sweep and all later commands follow the deadlines of earlier
 * writes. Throws RetryError if that time is too far ahead.
 */
export function prepareSweep(clock: HybridClock, { after }: Sweep): void {
  if (!clock.update(after)) throw new RetryError("The sweep is too early.");
}

export function applySweep<Row>(rows: Rows<Row>, start: Bytes, { end }: Sweep, at: Applying): Swept {
  const span = intersection(at.bounds, { start, end });
  if (span.end !== end) at.host.mark("ranges.sweep-continued");
  deleteRows(rows, start, span.end!);
  return { kind: "swept", end: span.end! };
}

/** Deletes the rows from `start` up to but excluding `end`, and returns them. */
export function deleteRows<Row>(rows: Rows<Row>, start: Bytes, end: Bytes): Row[] {
  const found = new Map<Bytes, Row>();
  rows.scan({ start, end }, (key, row) => void found.set(key, row));
  for (const key of found.keys()) rows.delete(key);
  return [...found.values()];
}

/**
 * Runs one round of background work on a set of keys. A key that needs no work is removed from the set. Each other key
 * moves to the end of the set before its work runs, so that a key that keeps failing cannot starve the rest.
 */
export async function workThrough(keys: Set<Bytes>, needsWork: NeedsWork, work: Work): Promise<void> {
  for (const key of [...keys]) {
    keys.delete(key);
    if (!needsWork(key)) continue;
    keys.add(key);
    await work(key);
  }
}

type NeedsWork = (key: Bytes) => boolean;
type Work = (key: Bytes) => Promise<void>;
