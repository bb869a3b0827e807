/**
 * Dispatches each message that a node receives: Raft messages, client requests, and messages that create or remove
 * replicas.
 */
import type { Address } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { NodeContext } from "./context.ts";
import { contains } from "./keys.ts";
import type { RequestDispatcher } from "./request-dispatcher.ts";
import type { Body } from "./body.ts";
import { CONTROL, CONTROL_BYTES_MAX } from "./protocols.ts";
import type { Replica } from "./replica.ts";
import { MESSAGE_BYTES_MAX } from "./service.ts";
import type { Store } from "./store.ts";
import { type Answer, type Reply, type RequestMessage, type Respond, replyTo, type WireMessage } from "./wire.ts";

export function dispatch(context: NodeContext, store: Store, message: WireMessage, from: Address): void {
  if (message.kind === "raft") {
    const replica = store.replicas.get(message.envelope.cluster);
    replica?.receive(message.envelope.message, from);
    // After a split, create the new range's replica now rather than at the next tick, since its keys are unavailable
    // until then.
    if (replica?.state?.child != null) void store.found(replica.state.child);
  } else if (message.kind === "request") {
    // The cast is safe: a request with an encoded body always gets a reply with an encoded body.
    dispatchRequest(context, store, message, (reply) => context.wire.send(from, reply as Reply));
  } else if (message.kind === "invite") {
    const { descriptor, member } = message;
    if (!store.accept(descriptor, member)) context.wire.send(from, { kind: "gone", range: descriptor.id, member });
  } else if (message.kind === "gone") store.replicas.get(message.range)?.leader?.members.noteGone(message.member);
  else if (message.kind === "dismiss") store.dismiss(message.range, message.member, message.fate);
}

export function dispatchRequest(
  context: NodeContext,
  store: Store,
  request: RequestMessage<Body>,
  respond: Respond,
): void {
  const answer = serve(context, store, request, respond);
  if (answer !== null) respond(replyTo(request, answer));
}

/**
 * Returns the request dispatcher of the given range if this node is serving that range and it contains the key.
 * Otherwise returns null.
 */
export function dispatcherOf(
  { services }: NodeContext,
  { replicas }: Store,
  range: number,
  key: Bytes,
): RequestDispatcher | null {
  const dispatcher = replicas.get(range)?.leader?.holder.dispatcher;
  return dispatcher && services.has(key.charCodeAt(0)) && contains(dispatcher.descriptor, key) ? dispatcher : null;
}

/**
 * Passes a request to the leaseholder on this node and returns null, or else returns the refusal or redirect to send.
 */
function serve(context: NodeContext, store: Store, request: RequestMessage<Body>, respond: Respond): Answer | null {
  const reason = flawOf(context, request);
  if (reason !== null) return { kind: "refusal", code: "invalid", reason };
  const replica = replicaFor(store, request);
  replica?.followRaft();
  const holder = replica?.leader?.holder;
  holder?.advance();
  if (holder?.dispatcher != null) {
    holder.dispatcher.serve(request, respond);
    return null;
  }
  const own = replica?.state?.descriptor;
  const cached = context.router.cached(request.key);
  if (own === undefined || own.revision < (cached?.revision ?? 0)) {
    context.host.mark("ranges.stale-route");
    return { kind: "redirect", descriptor: cached ?? null, leader: null };
  }
  return { kind: "redirect", descriptor: own, leader: replica?.leaderNode ?? null };
}

function flawOf(
  { services, clock }: NodeContext,
  { service, key, body, offsetUsMax }: RequestMessage<Body>,
): string | null {
  if (offsetUsMax < clock.offsetUsMax)
    return `The client assumes a clock offset of at most ${offsetUsMax} us, but the cluster allows ${clock.offsetUsMax}.`;
  if (body.length > (service === CONTROL.prefix ? CONTROL_BYTES_MAX : MESSAGE_BYTES_MAX))
    return "The request is too large.";
  if (service === CONTROL.prefix) return null;
  if (!services.has(service)) return `The cluster has no service with the prefix ${service}.`;
  return key.charCodeAt(0) === service ? null : "The key belongs to another service.";
}

/**
 * Returns the local replica whose range contains the request's key. If several do, it picks the newest descriptor,
 * because the others lag behind a split or merge.
 */
function replicaFor({ replicas }: Store, { range, key }: RequestMessage<Body>): Replica | undefined {
  const revisionOf = (replica: Replica | undefined): number =>
    replica?.state != null && contains(replica.state.descriptor, key) ? replica.state.descriptor.revision : 0;
  const named = replicas.get(range);
  if (named?.leader?.holder.dispatcher != null && revisionOf(named) > 0) return named;
  let best: Replica | undefined;
  for (const replica of replicas.values()) if (revisionOf(replica) > revisionOf(best)) best = replica;
  return best;
}
