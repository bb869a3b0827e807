/**
 * The client of an operator: asks one server at a time who belongs to the group, and for changes of it. It never
 * retries: what an operator does next depends on what has become of the group.
 */
import type { Address, DatagramSocket, Host, HostRandom } from "../../sim/host.ts";
import type { ChangeRefusal, MembershipChange } from "../raft/changes.ts";
import type { KvAdminReply, KvAdminRequest } from "./admin-protocol.ts";
import { type KvMessage, kvCodec } from "./protocol.ts";
import { datagrams, type KvTransport } from "./transport.ts";

/** What a server says of its group. */
export type GroupView = Omit<KvAdminReply & { readonly kind: "group-reply" }, "kind" | "request">;

/** An operator's client, which reads and changes the membership of the group. */
export type KvAdmin = {
  /** Returns a server's view of its group, or null after a timeout. */
  group(server: Address): Promise<GroupView | null>;
  /** Requests a change, and returns null once it has begun. After "no-answer", it may have begun too. */
  change(server: Address, change: MembershipChange): Promise<ChangeRefusal | "no-answer" | null>;
};

type Waiting = { readonly request: number; readonly answer: (reply: KvAdminReply | null) => void };

/** Opens a port of its own on the host. One request at a time. `random` keeps numbers of two boots apart. */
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
      return reply?.kind === "group-reply" ? reply : null;
    },
    change: async (server, { add = [], promote = [], remove = [] }) => {
      const reply = await ask(server, { kind: "change", request: nextRequest++, change: { add, promote, remove } });
      return reply?.kind === "change-reply" ? reply.refusal : "no-answer";
    },
  };
}
