/**
 * Checks the gateway's configuration: every revision is consistent, every change was requested, and the configuration
 * API is linearizable in the order of etcd's revisions.
 */
import type { PlainJson } from "../history.ts";
import { isSameValue } from "../values.ts";
import {
  conflict,
  type Entry,
  type Fields,
  keyOf,
  refusalStatuses,
  ofKind,
  type Records,
  referencesOf,
  type Stored,
} from "./model.ts";
import type { Demand } from "./properties.ts";
import type { HttpRequest, HttpResponse } from "./record.ts";
import type { Version } from "./store.ts";
import { type Exchange, type Hooks, hasError, type Traffic } from "./traffic.ts";

/** Minimum delay before an instance acknowledges a change that has not yet reached its own cache. */
const CACHE_WAIT_US = 990_000;

export function checkReferences(_: Traffic, demand: Demand): Hooks {
  return {
    changed: ({ stored: records, revision }) => {
      for (const [key, record] of records) {
        const missing = referencesOf(record).find((needed) => !records.has(needed));
        const rival = [...records.values()].find((other) => conflict(record, other));
        const at = `At revision ${revision}, ${key}`;
        demand(
          "no-dangling-reference",
          missing === undefined,
          () => `${at} refers to ${missing}, which does not exist.`,
        );
        demand("one-sync-subscriber", rival === undefined, () => `${at} and ${keyOf(rival!)} match the same requests.`);
      }
    },
  };
}

/**
 * Returns the record that a configuration request addresses, with the fields from its body, or null for another path.
 * The id is empty if the request names no single record, as when it lists them.
 */
function entryOf({ method, path, body }: HttpRequest): Entry | null {
  const found = /^\/v1\/spaces(?:\/([^/]+)(?:\/([^/]+)(?:\/([^/]+))?)?)?$/.exec(path);
  if (found === null) return null;
  const fields = body === "" ? {} : (JSON.parse(body) as Fields);
  const [, space = fields.name ?? "", kind = "spaces", id = kind === "spaces" ? space : ""] = found;
  const isNamed = method === "POST" && kind !== "subscriptions";
  return { space, kind, id: isNamed ? (fields.name ?? fields.functionId ?? "") : id, fields };
}

/**
 * Fills in the id of a new subscription or CORS rule, by finding the stored record with the same identifying fields.
 * The gateway derives the id from those fields.
 */
function placed(entry: Entry, records: Records): Entry {
  const fixed = ["type", "eventType", "functionId", "method", "path"] as const;
  const isSame = ({ fields }: Entry): boolean => fixed.every((name) => fields[name] === entry.fields[name]);
  return entry.id === "" ? { ...entry, id: ofKind(records, entry.space, entry.kind).find(isSame)?.id ?? "" } : entry;
}

function shown({ id, fields, revision }: Stored): PlainJson {
  return { id, ...fields, revision };
}

/** Returns the status and the body that a GET of `entry` must return, given the stored records. */
function readOf(records: Records, entry: Entry): readonly [status: number, body?: PlainJson] {
  const { space, kind, id } = entry;
  const record = records.get(keyOf(entry));
  if (id !== "") return record === undefined ? [404] : record.isMalformed === true ? [500] : [200, shown(record)];
  if (kind !== "spaces" && !records.has(`spaces/${space}`)) return [404];
  const listed = ofKind(records, space, kind).sort((a, b) => (a.id < b.id ? -1 : 1));
  const malformed = listed.filter(({ isMalformed }) => isMalformed).map((each) => each.id);
  const sound = listed.filter(({ isMalformed }) => !isMalformed).map(shown);
  return [200, { [kind]: sound, ...(malformed.length > 0 ? { malformed } : {}) }];
}

export function checkConfiguration(traffic: Traffic, demand: Demand): Hooks {
  const { store, limits } = traffic;
  const writes = new Map<Exchange, Entry>();
  /**
   * The revisions that each write may have created. There can be several, because concurrent deletions of one record
   * cannot be distinguished.
   */
  const effects = new Map<Exchange, number[]>();
  const claimed = new Set<number>();
  const nameOf = ({ boot, request }: Exchange): string => `${request.method} ${request.path} at ${boot.name}`;

  const explains = (exchange: Exchange, entry: Entry, key: string, after: Version): boolean => {
    const { request, response } = exchange;
    const written = after.stored.get(key);
    if ((response !== null && response.status !== 504) || keyOf(placed(entry, after.stored)) !== key) return false;
    if (written === undefined || request.method === "DELETE")
      return written === undefined && request.method === "DELETE";
    const isWritten = ([name, value]: [string, PlainJson]): boolean =>
      isSameValue(value, written.fields[name as keyof Fields] ?? null);
    return !effects.has(exchange) && Object.entries(entry.fields).every(isWritten);
  };

  const isJustified = (exchange: Exchange, entry: Entry, { status, body }: HttpResponse): boolean => {
    const { request, boot } = exchange;
    const hasEffect = request.method !== "DELETE" && effects.has(exchange);
    if (status === 503 || status === 504)
      return (status === 504 || !hasEffect) && !(limits.isCalm && boot.hasServed && boot.signalledUs === null);
    const since = store.from(exchange.revision);
    const given = JSON.parse(body) as { readonly revision: number };
    if (request.method === "GET")
      return since.some(({ stored: records }) => {
        const [expected, value = given] = readOf(records, entry);
        return expected === status && isSameValue(value, given);
      });
    if (status !== 200) {
      const objects = ({ stored: records }: Version): boolean =>
        refusalStatuses(records, request.method, placed(entry, records)).includes(status);
      return !hasEffect && since.some(objects);
    }
    const { revision } = given;
    if (effects.get(exchange)?.includes(revision) !== true || claimed.has(revision)) return false;
    claimed.add(revision);
    const { stored: records, changed, timeUs } = store.at(revision)!;
    if (traffic.nowUs - timeUs < CACHE_WAIT_US) boot.knownRevision = Math.max(boot.knownRevision, revision);
    const written = records.get(changed[0]!);
    return isSameValue(given, written === undefined ? { id: entry.id, revision } : shown(written));
  };

  return {
    asked: (exchange) => {
      const entry = entryOf(exchange.request);
      if (entry !== null && exchange.request.method !== "GET") writes.set(exchange, entry);
    },
    changed: (after, before) => {
      for (const key of after.changed) {
        const causes = [...writes].filter(([exchange, entry]) => explains(exchange, entry, key, after));
        const at = `Revision ${after.revision} changes ${key}`;
        if (!demand("configuration", causes.length > 0, () => `${at}, which no open request asks for.`)) continue;
        for (const [exchange] of causes) effects.set(exchange, [...(effects.get(exchange) ?? []), after.revision]);
        const [exchange, entry] = causes[0]!;
        const [status] = refusalStatuses(before.stored, exchange.request.method, placed(entry, after.stored));
        demand(
          "configuration",
          status === undefined,
          () => `${at} for ${nameOf(exchange)}, which had to get ${status}.`,
        );
      }
    },
    answered: (exchange, response) => {
      const entry = entryOf(exchange.request);
      if (entry === null) return;
      demand(
        "configuration",
        isJustified(exchange, entry, response) && (response.status === 200 || hasError(response)),
        () =>
          `${nameOf(exchange)} got ${response.status} ${response.body.trim()}, which fits no revision from ${exchange.revision} to ${store.latest.revision}.`,
      );
    },
  };
}
