/**
 * Lets any member serve any request. Requests that only the leader can serve are forwarded to it, and its response is
 * relayed.
 */
import type { Host } from "../../../sim/host.ts";
import type { NodeId } from "../../raft/message.ts";
import { type ErrorName, EtcdError, refusalOf } from "../errors.ts";
import { type Method, METHODS, type RequestHandler, type RequestOf, type ResponseOf } from "../handler.ts";
import type { Link, WireResponse } from "../link.ts";
import { decodeBytes, encodeBytes } from "../protobuf.ts";
import type { EtcdServer, EtcdServerSettings } from "../server.ts";
import { ELECTION_ERRORS, repeat } from "./retrying-replica.ts";

/** The forwarded methods that are safe to retry. */
const REPEATABLE: readonly Method[] = ["lease/keepalive", "lease/timetolive"];
const CHANGES: readonly Method[] = [
  "cluster/member/add",
  "cluster/member/remove",
  "cluster/member/update",
  "cluster/member/promote",
];
/**
 * The transient refusals after which a forwarded request is retried. "too-many-requests" means that another membership
 * change is in progress.
 */
const TRANSIENT_ERRORS: readonly ErrorName[] = [...ELECTION_ERRORS, "too-many-requests"];

type Line = { readonly link: Link; readonly waiting: Map<number, (response: WireResponse | null) => void> };

export function gatewayOf(
  host: Host,
  { handler, replica }: EtcdServer,
  { requestTimeoutUs, raft }: EtcdServerSettings,
  linkTo: (id: NodeId) => Promise<Link | null>,
): RequestHandler {
  const lines = new Map<NodeId, Promise<Line | null>>();
  let calls = 0;
  const relayed = new WeakSet<object>();
  const relay = <T extends object>(outcome: T): T => {
    relayed.add(outcome);
    return outcome;
  };

  const open = async (id: NodeId): Promise<Line | null> => {
    const link = await linkTo(id);
    if (link === null || link.isClosed) {
      lines.delete(id);
      return null;
    }
    const waiting: Line["waiting"] = new Map();
    link.onPush = (response) => waiting.get(response.id)?.(response);
    link.onClose = () => {
      lines.delete(id);
      for (const answer of waiting.values()) answer(null);
    };
    return { link, waiting };
  };

  /** Sends a request to the leader. Resolves with null if it was sent but no response arrived. */
  const ask = async (leader: NodeId, method: Method, body: string): Promise<WireResponse | null> => {
    if (!lines.has(leader)) lines.set(leader, open(leader));
    const line = await lines.get(leader);
    if (line == null || line.link.isClosed) throw new EtcdError("leader-changed");
    return await new Promise((resolve) => {
      const id = ++calls;
      const answer = (response: WireResponse | null): void => {
        timer.cancel();
        line.waiting.delete(id);
        resolve(response);
      };
      const timeoutUs = REPEATABLE.includes(method) ? raft.electionTimeoutUsMin : requestTimeoutUs;
      const timer = host.timers.after(timeoutUs, () => answer(null));
      line.waiting.set(id, answer);
      line.link.send({ id, method, body, session: null });
    });
  };

  const atLeader = async <M extends Method>(method: M, request: RequestOf<M>): Promise<ResponseOf<M>> => {
    const { leaderId, memberId } = replica.status();
    if (leaderId === memberId || leaderId === "0") return await handler.handle(method, request);
    const [asked, answered] = METHODS[method];
    const response = await ask(Number(leaderId), method, encodeBytes(asked, request as RequestOf<Method>));
    if (response === null) throw relay(new EtcdError(REPEATABLE.includes(method) ? "leader-changed" : "timeout"));
    if (response.error !== "") throw relay(refusalOf(response.error) ?? new EtcdError("timeout"));
    host.mark("etcd.asked-leader");
    return relay({ ...(decodeBytes(answered, response.body) as ResponseOf<M>), header: handler.headerOf(null) });
  };

  return {
    handle: (method, request, session, isWanted) =>
      REPEATABLE.includes(method) || CHANGES.includes(method)
        ? repeat(host, requestTimeoutUs, TRANSIENT_ERRORS, () => atLeader(method, request))
        : handler.handle(method, request, session, isWanted),
    stream: (method, request, sink) => handler.stream(method, request, sink),
    headerOf: (header) => handler.headerOf(header),
    isRelayed: (outcome) => relayed.has(outcome),
  };
}
