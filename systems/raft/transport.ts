/**
 * How Raft messages travel: one small interface, and the transport on datagrams. See connections.ts for the other.
 *
 * Neither promises anything: messages may be lost, duplicated or reordered, and the core copes.
 */
import type { Address, Host } from "../../sim/host.ts";
import { raftCodec } from "./codec.ts";
import type { Envelope, Message, NodeId } from "./message.ts";

export type Member = { readonly id: NodeId; readonly address: Address };

export type Transport = {
  /** Sends to the address of `via`, by default message.to. An unknown or unreachable member is not an error. */
  send(message: Message, via?: NodeId): void;
  /** A message for this member would be dropped now, because its connection is down or full. */
  isBlocked?(to: NodeId): boolean;
  /** Whom this node will talk to from now on, itself not among them. */
  setPeers(ids: readonly NodeId[]): void;
  close(): void;
};

export type TransportInit = {
  readonly host: Pick<Host, "net" | "timers" | "mark" | "random">;
  /** Names the group: what is sent for another one is dropped. */
  readonly cluster: number;
  readonly port: number;
  /** Undefined for a member that nobody knows. */
  readonly addressOf: (id: NodeId) => Address | undefined;
  /** Must be synchronous: it settles no promise that somebody awaits. */
  readonly onMessage: (message: Message) => void;
};

/** Hands over what belongs to the node's own group. */
export function receive({ host, cluster, onMessage }: TransportInit, envelope: Envelope): void {
  if (envelope.cluster === cluster) onMessage(envelope.message);
  else host.mark("raft.foreign-message");
}

/** One datagram for each message. Throws NetError when the port is taken. */
export function datagramTransport(init: TransportInit): Transport {
  const { cluster, port, addressOf } = init;
  const socket = init.host.net.open<Envelope>({
    port,
    codec: raftCodec,
    onMessage: (envelope) => receive(init, envelope),
    sync: true,
  });
  return {
    send: (message, via = message.to) => {
      const address = addressOf(via);
      if (address !== undefined) socket.send(address, { cluster, message });
    },
    setPeers: () => undefined,
    close: () => socket.close(),
  };
}
