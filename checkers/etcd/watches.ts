/**
 * Checks etcd's guarantees for watches (https://etcd.io/docs/latest/learning/api_guarantees): they are ordered, unique,
 * reliable, atomic, resumable and bookmarkable. It also checks the previous values in events.
 */
import type { Evidence, Watched, WatchedEvent } from "./evidence.ts";
import { isSameChanges, isSameRecord, nameOf, revisionsOf } from "./evidence.ts";
import { UnknownState } from "./model.ts";
import type { KeyValue } from "./requests.ts";
import type { Violation } from "./violation.ts";

export function checkWatches(evidence: Evidence): readonly Violation[] {
  return evidence.watches.flatMap((watched) => [
    ...checkOrder(watched),
    ...checkCompleteness(watched, evidence),
    ...checkPrevious(watched, evidence),
  ]);
}

function checkOrder({ operation, from, responses }: Watched): readonly Violation[] {
  const violations: Violation[] = [];
  const add = (property: string, message: string): unknown =>
    violations.push({ property, message: `${message} (${nameOf(operation)})`, proof: [operation] });
  let last = from - 1;
  for (const events of responses) {
    const [first] = events;
    if (first === undefined) continue;
    const begins = first.kv.mod_revision;
    if (begins === last && last >= from) add("atomic", `revision ${begins} was split across two watch responses`);
    else if (begins <= last) add("ordered", `revision ${begins} was delivered after revision ${last}`);
    let newest = begins;
    for (const { kv } of events) {
      if (kv.mod_revision < newest)
        add("ordered", `revision ${kv.mod_revision} was delivered after revision ${newest}`);
      newest = Math.max(newest, kv.mod_revision);
    }
    last = Math.max(last, newest);
  }
  const names = responses.flat().map(({ type, kv }) => `${type} of ${kv.key} at revision ${kv.mod_revision}`);
  const lastPlaces = new Map(names.map((name, i) => [name, i]));
  const repeated = names.find((name, i) => lastPlaces.get(name) !== i);
  if (repeated !== undefined) add("unique", `${repeated} was delivered twice`);
  return violations;
}

/** Checks that a watch received every matching change that other watches saw in the revisions that it covered. */
function checkCompleteness(watched: Watched, { log }: Evidence): readonly Violation[] {
  const { operation, from, responses, progress, isWanted } = watched;
  const seen = revisionsOf(responses.flat());
  const covered = Math.max(progress, ...seen.keys());
  for (const [revision, all] of log.entries) {
    if (revision < from || revision > covered) continue;
    const found = seen.get(revision);
    const changes = all.filter(isWanted);
    if (found === undefined && changes.length === 0) continue;
    if (found !== undefined && isSameChanges(found, changes)) continue;
    const what = found === undefined ? "was never delivered" : "was delivered with the wrong changes";
    const by = progress >= revision && found === undefined ? ", though a progress notification covered it" : "";
    const property = by === "" ? "reliable" : "bookmarkable";
    return [{ property, message: `revision ${revision} ${what}${by} (${nameOf(operation)})`, proof: [operation] }];
  }
  return [];
}

function checkPrevious({ operation, responses }: Watched, { log }: Evidence): readonly Violation[] {
  for (const event of responses.flat()) {
    const before = stateBefore(event, log);
    // Accept an event without a previous value: the store has none to send if that revision was compacted.
    if (before === undefined || event.previous === null) continue;
    if (before !== null && isSameRecord(before, event.previous)) continue;
    const { key, mod_revision: revision } = event.kv;
    const message = `the previous value of ${key} at revision ${revision} is wrong (${nameOf(operation)})`;
    return [{ property: "previous value", message, proof: [operation] }];
  }
  return [];
}

/** Returns the key's record just before the event: null if the key was absent, undefined if its state is unknown. */
function stateBefore({ kv }: WatchedEvent, log: Evidence["log"]): KeyValue | null | undefined {
  try {
    return log.viewAt(kv.mod_revision - 1).get(kv.key);
  } catch (error) {
    if (error instanceof UnknownState) return undefined;
    throw error;
  }
}
