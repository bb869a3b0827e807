/**
 * Locks and elections, built on key-value operations as in etcd. Each waiter creates a key with its lease under the
 * name of the lock, and the oldest key holds the lock.
 *
 * A lease may expire while its owner still believes that it holds the lock. The guarded resource must therefore reject
 * former owners. The create revision of the owner's key serves as a fencing token, because it grows from owner to
 * owner.
 */
import { type Bytes, endOfPrefix } from "./bytes.ts";
import type { Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Handler } from "./handler.ts";
import { type Id, make, type Message, type RequestOp } from "./messages.ts";
import type { Mvcc } from "./mvcc.ts";
import { answerRange } from "./range.ts";

/** The time to live, in seconds, of the lease that is created for a request that names none. */
const SESSION_TTL = 60;

type Header = Message<"ResponseHeader"> | null;
type Place = { readonly key: Bytes; readonly revision: number; readonly header: Header; readonly value: Bytes };

export async function lock(
  handler: Handler,
  { name, lease }: Message<"LockRequest">,
  isWanted: () => boolean,
): Promise<Message<"LockResponse">> {
  const prefix = `${name}/`;
  const place = await queueUp(handler, prefix, await sessionOf(handler, lease), "");
  return { header: await awaitTurn(handler, prefix, place, isWanted), key: place.key };
}

export async function unlock(handler: Handler, { key }: Message<"UnlockRequest">): Promise<Message<"UnlockResponse">> {
  const request = make("DeleteRangeRequest", { key });
  const { header } = await ask(() => handler.handle("kv/deleterange", request));
  return { header };
}

export async function campaign(
  handler: Handler,
  { name, lease: wanted, value }: Message<"CampaignRequest">,
  isWanted: () => boolean,
): Promise<Message<"CampaignResponse">> {
  const prefix = `${name}/`;
  const lease = await sessionOf(handler, wanted);
  const place = await queueUp(handler, prefix, lease, value);
  const leader = { name, key: place.key, rev: place.revision, lease };
  if (place.value !== value) await proclaim(handler, { leader, value });
  await awaitTurn(handler, prefix, place, isWanted);
  return { header: place.header, leader };
}

export async function proclaim(
  handler: Handler,
  { leader, value }: Message<"ProclaimRequest">,
): Promise<Message<"ProclaimResponse">> {
  const { key, rev, lease } = leader ?? make("LeaderKey");
  const put = operation({ request_put: make("PutRequest", { key, value, lease }) });
  const { succeeded, header } = await ifCreatedAt(handler, key, rev, [put], []);
  if (!succeeded) throw new EtcdError("not-leader");
  return { header };
}

export async function leaderOf(
  handler: Handler,
  { name }: Message<"LeaderRequest">,
): Promise<Message<"LeaderResponse">> {
  const { kvs, header } = await ask(() => handler.handle("kv/range", oldest(`${name}/`)));
  if (kvs[0] === undefined) throw new EtcdError("no-election-leader");
  return { header, kv: kvs[0] };
}

/**
 * Returns the election's leader at the first uncompacted revision after `revision`, or null if there is no such
 * revision yet.
 */
export function* leaderAfter(mvcc: Mvcc, name: Bytes, revision: number): Work<Message<"LeaderResponse"> | null> {
  const next = Math.max(revision + 1, mvcc.compacted);
  if (next > mvcc.revision) return null;
  const { kvs } = yield* answerRange(mvcc, { ...oldest(`${name}/`), revision: next });
  return { header: make("ResponseHeader", { revision: next }), kv: kvs[0] ?? null };
}

/** Gives up the leadership of an election. Has no effect if the caller's leader key is no longer valid. */
export async function resign(
  handler: Handler,
  { leader }: Message<"ResignRequest">,
): Promise<Message<"ResignResponse">> {
  const { key, rev } = leader ?? make("LeaderKey");
  const deletion = operation({ request_delete_range: make("DeleteRangeRequest", { key }) });
  const { header } = await ifCreatedAt(handler, key, rev, [deletion], []);
  return { header };
}

async function sessionOf(handler: Handler, lease: Id): Promise<Id> {
  if (lease !== "0") return lease;
  const grant = make("LeaseGrantRequest", { TTL: SESSION_TTL });
  return (await ask(() => handler.handle("lease/grant", grant))).ID;
}

/**
 * Creates the caller's key in the queue of a lock or election. A repeated request with the same lease keeps its
 * original position.
 */
async function queueUp(handler: Handler, prefix: Bytes, lease: Id, value: Bytes): Promise<Place> {
  const key = prefix + BigInt(lease).toString(16);
  const put = operation({ request_put: make("PutRequest", { key, value, lease }) });
  const get = operation({ request_range: make("RangeRequest", { key }) });
  const { succeeded, header, responses } = await ifCreatedAt(handler, key, 0, [put], [get]);
  const known = responses[0]?.response_range?.kvs[0];
  if (succeeded || known === undefined) return { key, revision: header?.revision ?? 0, header, value };
  return { key, revision: known.create_revision, header, value: known.value };
}

/**
 * Waits until the caller's key is the oldest under the prefix, and resolves with the header of that revision. If the
 * caller disconnects, its key stays until it is released or its lease ends, because the caller may have retried at
 * another member.
 */
async function awaitTurn(handler: Handler, prefix: Bytes, place: Place, isWanted: () => boolean): Promise<Header> {
  const request = { ...oldest(prefix), max_create_revision: place.revision };
  while (isWanted()) {
    const changed = handler.changed();
    const { kvs, header } = await handler.handle("kv/range", request).catch((error: unknown) => {
      // Report a timeout, because the caller's key already exists. Any other refusal would imply that the request had
      // no effect.
      throw error instanceof EtcdError ? new EtcdError("timeout", "UNKNOWN") : error;
    });
    // The lease may have expired during the wait. The caller's key is then gone, and it must not get the lock.
    if (kvs[0] === undefined) throw new EtcdError("session-expired");
    if (kvs[0].create_revision === place.revision) return header;
    await changed;
  }
  throw new EtcdError("timeout", "UNKNOWN");
}

function ifCreatedAt(
  handler: Handler,
  key: Bytes,
  revision: number,
  success: readonly RequestOp[],
  failure: readonly RequestOp[],
): Promise<Message<"TxnResponse">> {
  const compare = [make("Compare", { target: "CREATE", result: "EQUAL", key, create_revision: revision })];
  return ask(() => handler.handle("kv/txn", { compare, success, failure }));
}

function oldest(prefix: Bytes): Message<"RangeRequest"> {
  const range = { key: prefix, range_end: endOfPrefix(prefix) };
  return make("RangeRequest", { ...range, sort_target: "CREATE", sort_order: "ASCEND", limit: 1 });
}

function operation(fields: Partial<RequestOp>): RequestOp {
  return make("RequestOp", fields);
}

/**
 * Makes a request to the store, and passes on a refusal with the gRPC code UNKNOWN, because the lock and election
 * services act as clients of the store.
 */
async function ask<T>(question: () => Promise<T>): Promise<T> {
  try {
    return await question();
  } catch (error) {
    throw error instanceof EtcdError ? new EtcdError(error.reason, "UNKNOWN") : error;
  }
}
