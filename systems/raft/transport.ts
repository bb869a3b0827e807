/**
 * The interface of transports for Raft messages, and its implementation with datagrams. connections.ts implements it
 * with TCP.
 *
 * Neither transport is reliable. Messages may be lost, duplicated or reordered, which Raft tolerates.
 */
import type { Address, Host } from "../../sim/host.ts";
import { raftCodec } from "./codec.ts";
import type { GroupId } from "./group-id.ts";
import type { Envelope, Message, NodeId } from "./message.ts";

export type Member = { readonly id: NodeId; readonly address: Address };

export type Transport = {
  /**
   * Sends a message to the address of the member `via`, by default `message.to`. If that member is unknown or
   * unreachable, the message is dropped without an error. `group` is sent along, and passed to the receiver's handler.
   */
  send(message: Message, via?: NodeId, group?: GroupId): void;
  /** Returns true if a message for this member would be dropped now, because its connection is down or full. */
  isBlocked?(to: NodeId): boolean;
  /** Sets the peers to keep connections to, and closes the connections to others. `ids` excludes this node. */
  setPeers(ids: readonly NodeId[]): void;
  close(): void;
};

/** Replies on the connection on which a message has arrived. */
export type SendBack = (message: Message, group?: GroupId) => void;

export type TransportInit = {
  readonly host: Pick<Host, "net" | "clock" | "timers" | "mark" | "random">;
  /** The id of the Raft group. Messages with another id are dropped. */
  readonly cluster: number;
  readonly port: number;
  /** The time between a leader's heartbeats. */
  readonly heartbeatUs: number;
  /** Returns the name that traces show in place of a message's kind, or undefined to show that kind. */
  readonly nameOf?: (message: Message) => string | undefined;
  /** Returns a member's address, or undefined if it is unknown. */
  readonly addressOf: (id: NodeId) => Address | undefined;
  /**
   * Called for each received message. It runs in a handler declared as `sync`, so it must not settle a promise that is
   * being awaited. `sendBack` is given if the message has arrived on a connection that its sender has opened.
   */
  readonly onMessage: (message: Message, group?: GroupId, sendBack?: SendBack) => void;
};

export function envelopeOf(cluster: number, message: Message, group: GroupId | undefined): Envelope {
  return group === undefined ? { cluster, message } : { cluster, message, group };
}

/** Passes a received message to `onMessage`, unless it belongs to another cluster. */
export function receive({ host, cluster, onMessage }: TransportInit, envelope: Envelope, sendBack?: SendBack): void {
  if (envelope.cluster === cluster) onMessage(envelope.message, envelope.group, sendBack);
  else host.mark("raft.foreign-message");
}

/** Opens a transport that sends each message in one datagram. Throws NetError if the port is in use. */
export function datagramTransport(init: TransportInit): Transport {
  const { cluster, port, addressOf, nameOf } = init;
  const socket = init.host.net.open<Envelope>({
    port,
    codec: nameOf ? { ...raftCodec, describe: ({ message }) => ({ text: "", name: nameOf(message) }) } : raftCodec,
    onMessage: (envelope) => receive(init, envelope),
    sync: true,
  });
  return {
    send: (message, via = message.to, group) => {
      const address = addressOf(via);
      if (address !== undefined) socket.send(address, envelopeOf(cluster, message, group));
    },
    setPeers: () => undefined,
    close: () => socket.close(),
  };
}
