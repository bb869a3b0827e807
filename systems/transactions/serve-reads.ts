/**
 * The leaseholder's side of reads: reads at a timestamp with an uncertainty interval, and refreshes, which revalidate
 * earlier reads at a later timestamp.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, intersection, type Span } from "../ranges/keys.ts";
import type { Call, ReadRows } from "../ranges/service.ts";
import { BLOCKERS_MAX, requireValid, heldItems, type Leaseholder, observeServed } from "./leaseholder.ts";
import type { Blocker, Entry, Observation, RequestOf, Response } from "./protocol.ts";
import { type Row, type Version, versionAt } from "./rows.ts";

/** A read response ends after this many bytes, or after `PAGE_ROWS` rows, including deleted rows. */
const PAGE_BYTES = 262_144;
const PAGE_ROWS = 4_096;

type Page = { entries: Entry[]; blockers: Blocker[]; uncertain: Timestamp; span: Span };

export function serveRead(holder: Leaseholder, request: RequestOf<"read">, call: Call): Promise<Response> {
  const { period, cache } = holder;
  const { txn, timestamp, limit } = request;
  requireValid(contains(request.span, call.key), "A read must be routed by one of its keys.");
  const held = intersection(request.span, period.bounds);
  return period.read([held], timestamp, (rows): Response => {
    if (timestamp < rows.threshold) return { kind: "refused", reason: "too-old" };
    const observation = observationOf(holder, request);
    // Values written in earlier lease periods were stamped by other nodes' clocks, so this node's observed timestamp
    // does not bound them. The floor does.
    const writtenMax = Math.max(observation.timestamp, period.floor);
    const { entries, blockers, uncertain, span } = readPage(rows, held, request, writtenMax);
    if (uncertain > 0) return { kind: "uncertain", timestamp: uncertain, observation };
    if (blockers.length > 0) return { kind: "blocked", blockers };
    cache.add(span, timestamp, txn);
    observeServed(holder, () => ({ kind: "read", txn, range: period.range, span, timestamp, limit, rows: entries }));
    return { kind: "entries", entries, span, observation };
  });
}

/**
 * Returns this node's clock reading from the snapshot's first visit here. A value that the node wrote later cannot
 * precede the snapshot, so it is not uncertain.
 */
function observationOf({ node, period }: Leaseholder, { observations }: RequestOf<"read">): Observation {
  return observations.find((each) => each.node === node) ?? { node, timestamp: period.clock.now() };
}

function readPage(rows: ReadRows<Row>, span: Span, request: RequestOf<"read">, writtenMax: Timestamp): Page {
  const { timestamp, limit, skipped, entriesMax, isBackward } = request;
  const mayPrecede = (version: Version): boolean => version.timestamp <= limit && version.written <= writtenMax;
  const page: Page = { entries: [], blockers: [], uncertain: 0, span };
  let bytes = 0;
  let visited = 0;
  const visit = (key: Bytes, { history, intent }: Row): boolean => {
    if (intent !== null && (intent.timestamp <= timestamp || mayPrecede(intent)) && !skipped.includes(intent.owner.id))
      page.blockers.push({ key, timestamp: intent.timestamp, owner: intent.owner });
    let version = history;
    for (; version !== null && version.timestamp > timestamp; version = version.older)
      if (mayPrecede(version)) page.uncertain = Math.max(page.uncertain, version.timestamp);
    if (version !== null && version.value !== null) {
      page.entries.push({ key, value: version.value });
      bytes += key.length + version.value.length;
    }
    visited += 1;
    const isFull = page.entries.length >= entriesMax || bytes >= PAGE_BYTES || visited === PAGE_ROWS;
    if (isFull) page.span = isBackward ? { start: key, end: span.end } : { start: span.start, end: `${key}\0` };
    return !isFull && page.blockers.length < BLOCKERS_MAX;
  };
  rows.scan(span, visit, isBackward);
  return page;
}

export function serveRefresh(holder: Leaseholder, request: RequestOf<"refresh">): Promise<Response> {
  const { bounds } = holder.period;
  const spans = heldItems(holder, request.spans, ({ start }) => start).map((span) => intersection(span, bounds));
  return holder.period.read(
    spans,
    request.timestamp,
    (rows): Response => refresh(holder, rows, { ...request, spans }) ?? { kind: "done", end: bounds.end, timestamp: 0 },
  );
}

/**
 * Refreshes reads made at `from`, so that they count as reads at `timestamp`. Returns null if the spans are unchanged
 * in between, and otherwise a "refused" or "blocked" response.
 */
export function refresh(
  holder: Leaseholder,
  rows: ReadRows<Row>,
  { txn, spans, from, timestamp, skipped }: Omit<RequestOf<"refresh">, "kind">,
): Response | null {
  if (from < rows.threshold) return { kind: "refused", reason: "too-old" };
  const blockers: Blocker[] = [];
  let isChanged = false;
  const visit = (key: Bytes, { history, intent }: Row): boolean => {
    isChanged ||= (versionAt(history, timestamp)?.timestamp ?? 0) > from;
    const isForeign = intent !== null && intent.owner.id !== txn && !skipped.includes(intent.owner.id);
    if (isForeign && intent.timestamp <= timestamp && blockers.length < BLOCKERS_MAX)
      blockers.push({ key, timestamp: intent.timestamp, owner: intent.owner });
    return !isChanged;
  };
  for (const span of spans) rows.scan(span, visit);
  if (isChanged) return { kind: "refused", reason: "conflict" };
  if (blockers.length > 0) return { kind: "blocked", blockers };
  for (const span of spans) {
    holder.cache.add(span, timestamp, txn);
    observeServed(holder, () => ({ kind: "refresh", txn, range: holder.period.range, span, from, timestamp }));
  }
  return null;
}
