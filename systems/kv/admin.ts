/**
 * An operator's client of the KV store. It queries one server at a time for the group's membership, and requests
 * changes of it. It never retries, because the operator's next step depends on the group's current state.
 */
import type { Address, DatagramSocket, Host, HostRandom } from "../../sim/host.ts";
import type { ChangeRefusal, MembershipChange } from "../raft/changes.ts";
import type { Configuration } from "../raft/configuration.ts";
import type { NodeId } from "../raft/message.ts";
import type { KvAdminReply, KvAdminRequest } from "./admin-protocol.ts";
import { type KvMessage, kvCodec } from "./protocol.ts";
import { datagrams, type KvTransport } from "./transport.ts";

/** A server's report of its id, its term, whether it leads, and its configuration. */
export type GroupView = {
  /** The server's member id. It belongs to the server's disk, so a server that has lost its disk gets a new id. */
  readonly member: NodeId;
  /** True if the server believes that it leads the group. */
  readonly isLeader: boolean;
  /** The server's current Raft term. */
  readonly term: number;
  /** The latest configuration in the server's log, which may not be committed yet. */
  readonly configuration: Configuration;
};

/** An operator's client, which reads and changes the membership of the group. */
export type KvAdmin = {
  /** Returns a server's view of its group, or null after a timeout. */
  group(server: Address): Promise<GroupView | null>;
  /**
   * Requests a membership change. Returns null if it has begun, and otherwise the reason for the refusal. After
   * "no-answer" (a timeout), the change may have begun too.
   */
  change(server: Address, change: MembershipChange): Promise<ChangeRefusal | "no-answer" | null>;
  /** Closes the client's port. */
  close(): void;
};

type Waiting = { readonly request: number; readonly answer: (reply: KvAdminReply | null) => void };

/**
 * Creates an operator's client, which opens its own port on the host and supports one request at a time. `random`
 * chooses the first request number, so that replies to an earlier boot are not mistaken for current replies.
 */
export function createKvAdmin(
  host: Host,
  options: { readonly timeoutUs: number; readonly random: HostRandom; readonly transport?: KvTransport },
): KvAdmin {
  let waiting: Waiting | null = null;
  let nextRequest = 1 + options.random.uint32();
  const socket: DatagramSocket<KvMessage> = (options.transport ?? datagrams)(host, {
    port: 0,
    codec: kvCodec,
    onMessage: (message) => {
      const isReply = message.kind === "group-reply" || message.kind === "change-reply";
      if (isReply && message.request === waiting?.request) waiting.answer(message);
    },
  });
  const ask = (server: Address, request: KvAdminRequest): Promise<KvAdminReply | null> =>
    new Promise((resolve) => {
      const timer = host.timers.after(options.timeoutUs, () => waiting?.answer(null));
      const answer = (reply: KvAdminReply | null): void => {
        waiting = null;
        timer.cancel();
        resolve(reply);
      };
      waiting = { request: request.request, answer };
      socket.send(server, request);
    });
  return {
    group: async (server) => {
      const reply = await ask(server, { kind: "group", request: nextRequest++ });
      if (reply?.kind !== "group-reply") return null;
      const { member, isLeader, term, configuration } = reply;
      return { member, isLeader, term, configuration };
    },
    change: async (server, { add = [], promote = [], remove = [] }) => {
      const reply = await ask(server, { kind: "change", request: nextRequest++, change: { add, promote, remove } });
      return reply?.kind === "change-reply" ? reply.refusal : "no-answer";
    },
    close: () => socket.close(),
  };
}
