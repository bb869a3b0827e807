/**
 * Deleting a span of rows in all ranges that hold it. Rows that can be swept are written with a deadline, and a range
 * refuses them after it. A sweep comes after every such deadline, so a delayed write cannot leave a row behind.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import type { HybridClock, Timestamp } from "../../kit/hybrid-clock.ts";
import { type Fields, UINT } from "../../kit/shape.ts";
import { RetryError } from "../errors.ts";
import { intersection, KEY } from "../keys.ts";
import type { Applying, Protocol, Router, Rows } from "../service.ts";
import { expectKind } from "./data.ts";

export type Sweep = { readonly kind: "sweep"; readonly end: Bytes; readonly after: Timestamp };
/** The rows before `end` are gone. */
export type Swept = { readonly kind: "swept"; readonly end: Bytes };

export const SWEEP_FIELDS: Fields<Omit<Sweep, "kind">> = { end: KEY, after: UINT };

/** The router's clock must be past `after`. */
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

/** Moves the leaseholder's clock past the deadlines, so that the sweep and all later commands are after them. */
export function prepareSweep(clock: HybridClock, { after }: Sweep): void {
  if (!clock.update(after)) throw new RetryError("The sweep is too early.");
}

export function applySweep<Row>(rows: Rows<Row>, start: Bytes, { end }: Sweep, at: Applying): Swept {
  const span = intersection(at.bounds, { start, end });
  if (span.end !== end) at.host.mark("ranges.sweep-continued");
  deleteRows(rows, start, span.end!);
  return { kind: "swept", end: span.end! };
}

/** Returns the rows that it deleted. */
export function deleteRows<Row>(rows: Rows<Row>, start: Bytes, end: Bytes): Row[] {
  const found = new Map<Bytes, Row>();
  rows.scan({ start, end }, (key, row) => void found.set(key, row));
  for (const key of found.keys()) rows.delete(key);
  return [...found.values()];
}

/**
 * One round of background work on a set of keys. A key that needs none leaves the set. Any other goes to its back first,
 * so one that keeps failing does not hold up the rest.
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
