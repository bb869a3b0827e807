/** The HTTP API of `seedbed serve crdt-store`, which serves replicated CRDT documents. */
import { z } from "zod";
import { JOURNAL } from "../../crdt/replication/record.ts";
import { verifyJournal } from "../../kit/journal-damage.ts";
import { HttpError, parseBody, type Request, type Route } from "../../kit/node/routes.ts";
import type { System } from "../../kit/node/server.ts";
import { EMPTY_VALUE } from "../../membership/kv/value.ts";
import type { KvUpdate, KvValue } from "../../membership/membership.ts";
import { keyIn, UPDATES } from "../../membership/node/updates.ts";
import { plainOf } from "../../membership/service.ts";
import { type Documents, dropsOf, startDocuments } from "../documents.ts";

const CHANGE = z.strictObject({ updates: UPDATES });
/** The replica's virtual port. The production host multiplexes all virtual ports over its single real peer port. */
const REPLICA_PORT = 1;
/**
 * Maximum number of updates that may wait for the disk or for copies on peers. An update still counts after its HTTP
 * request has timed out.
 */
const WAITING_MAX = 10_000;

/** Returns the system that `seedbed serve crdt-store` runs. `peers` lists the other replicas, without this one. */
export function crdtStoreSystem(peers: readonly string[], skipsDamage = false): System {
  return {
    name: "crdt-store",
    needsRoom: true,
    verify: async (host) => {
      if (peers.length === 0) await verifyJournal(host, JOURNAL.folder, { hasPeers: false, skipsDamage });
    },
    start: async (host) => ({ routes: routesOf(await startDocuments(host, peers, REPLICA_PORT, skipsDamage), peers) }),
  };
}

function routesOf(documents: Documents, peers: readonly string[]): Route[] {
  let waiting = 0;
  const existing = (key: string): KvValue => {
    const value = documents.get(key);
    if (value === null) throw new HttpError(404, "No such document.");
    return value;
  };
  const change = async ({ parts, query }: Request, updates: readonly KvUpdate[]): Promise<unknown> => {
    const key = keyIn(parts);
    const copies = query.get("copies") ?? "0";
    if (!/^\d+$/.test(copies) || Number(copies) > peers.length)
      throw new HttpError(400, `copies must be from 0 to ${peers.length}, the number of other replicas.`);
    // Updates that need no copies get twice the limit, so that they still succeed while updates that wait for
    // unreachable peers pile up.
    if (waiting >= (Number(copies) === 0 ? 2 : 1) * WAITING_MAX)
      throw new HttpError(503, "Too many updates are waiting for the disk or for copies. Try again.");
    waiting += 1;
    const isDone = await documents.update(key, updates, Number(copies)).finally(() => (waiting -= 1));
    if (!isDone) throw new HttpError(413, "The document would be larger than 1 MiB.");
    return { key, ...plainOf(documents.get(key) ?? EMPTY_VALUE) };
  };
  const list: Route["handle"] = ({ query }) => ({
    keys: documents.keys().filter((key) => key.startsWith(query.get("prefix") ?? "")),
  });
  const path = "/documents/<key>";
  const query = ["copies"];
  return [
    { method: "GET", path: "/status", handle: () => ({ peers, ...documents.status() }) },
    { method: "GET", path: "/documents", query: ["prefix"], handle: list },
    { method: "GET", path, handle: ({ parts }) => ({ key: keyIn(parts), ...plainOf(existing(keyIn(parts))) }) },
    { method: "POST", path, query, handle: (request) => change(request, parseBody(CHANGE, request.body).updates) },
    { method: "DELETE", path, query, handle: (request) => change(request, dropsOf(existing(keyIn(request.parts)))) },
  ];
}
