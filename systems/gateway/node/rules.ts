/**
 * Checks that a change keeps the configuration consistent. Each check gets the records of one space, and throws
 * HttpError to refuse the change.
 */
import { HttpError } from "../../kit/node/routes.ts";
import { overlap, segmentsOf } from "./paths.ts";
import { keyOf, type Place, type Stored } from "./records.ts";
import { type Entry, isSystemEvent, type Kind } from "./schemas.ts";
import type { Snapshot } from "./store.ts";

const RECORDS_MAX = 10_000;
const RECORDS_IN_SPACE_MAX = 1_000;

type Reference = { readonly field: string; readonly kind: Kind; readonly id: string };

export function checkCreate({ records, count }: Snapshot, place: Place, entry: Entry): void {
  if (find(records, place) !== undefined) throw new HttpError(409, `${keyOf(place)} already exists.`);
  if (count >= RECORDS_MAX) throw new HttpError(409, `The configuration has reached ${RECORDS_MAX} records.`);
  // The comparison is strict because `records` also includes the record of the space itself.
  if (records.length > RECORDS_IN_SPACE_MAX)
    throw new HttpError(409, `The space has reached ${RECORDS_IN_SPACE_MAX} records.`);
  checkEntry(records, place, entry);
}

/** Validates an update. The existing record may be malformed, so that an update can repair it. */
export function checkUpdate({ records }: Snapshot, place: Place, entry: Entry): void {
  existing(records, place);
  checkEntry(records, place, entry);
}

export function checkDelete({ records }: Snapshot, place: Place): void {
  const doomed = existing(records, place);
  const user = records.find((other) => other !== doomed && mayNeed(other, place));
  if (user === undefined) return;
  const reason = user.entry === null ? "may be used by the malformed record" : "is used by";
  throw new HttpError(409, `${doomed.key} ${reason} ${user.key}.`);
}

export function existing(records: readonly Stored[], place: Place): Stored {
  const stored = find(records, place);
  if (stored === undefined) throw new HttpError(404, `${keyOf(place)} does not exist.`);
  return stored;
}

export function placeOfSpace(space: string): Place {
  return { space, kind: "spaces", id: space };
}

function checkEntry(records: readonly Stored[], place: Place, entry: Entry): void {
  if (place.kind !== "spaces") existing(records, placeOfSpace(place.space));
  for (const { field, kind, id } of referencesOf(entry)) {
    const target = { space: place.space, kind, id };
    const stored = find(records, target);
    if (stored === undefined) throw new HttpError(400, `body.${field}: ${keyOf(target)} does not exist.`);
    if (stored.entry === null) throw new HttpError(409, `body.${field}: ${stored.key} is malformed.`);
  }
  const rival = records.find(
    (other) => other.key !== keyOf(place) && other.entry !== null && conflict(entry, other.entry),
  );
  if (rival !== undefined) throw new HttpError(409, `body.path: overlaps the path of ${rival.key}.`);
}

function referencesOf({ kind, value }: Entry): Reference[] {
  if (kind === "eventtypes" && value.authorizerId !== undefined)
    return [{ field: "authorizerId", kind: "functions", id: value.authorizerId }];
  if (kind !== "subscriptions") return [];
  const called: Reference = { field: "functionId", kind: "functions", id: value.functionId };
  if (isSystemEvent(value.eventType)) return [called];
  return [called, { field: "eventType", kind: "eventtypes", id: value.eventType }];
}

/**
 * True if the first record may refer to the second. The references of a malformed record are unknown, so it is assumed
 * to refer to everything that its kind can.
 */
function mayNeed({ place, entry }: Stored, { kind, id }: Place): boolean {
  if (kind === "spaces") return place !== null;
  if (entry !== null) return referencesOf(entry).some((reference) => reference.kind === kind && reference.id === id);
  if (kind === "functions") return place?.kind === "subscriptions" || place?.kind === "eventtypes";
  return kind === "eventtypes" && place?.kind === "subscriptions";
}

/**
 * True if one request could match both records, which is not allowed for two synchronous subscriptions or two CORS
 * rules.
 */
function conflict(a: Entry, b: Entry): boolean {
  if (a.kind === "cors" && b.kind === "cors") return shareRequests(a.value, b.value);
  if (a.kind !== "subscriptions" || b.kind !== "subscriptions") return false;
  const areSync = a.value.type === "sync" && b.value.type === "sync";
  return areSync && a.value.eventType === b.value.eventType && shareRequests(a.value, b.value);
}

function shareRequests<T extends { readonly method: string; readonly path: string }>(a: T, b: T): boolean {
  return a.method === b.method && overlap(segmentsOf(a.path), segmentsOf(b.path));
}

function find(records: readonly Stored[], place: Place): Stored | undefined {
  const key = keyOf(place);
  return records.find((stored) => stored.key === key);
}
