/**
 * Synchronizes a document between nodes. Each node pushes its events, and also polls its peers
 * in turn for missing changes.
 */
import type { Codec, Host } from "../../sim/host.ts";
import { DecodeError } from "../../systems/crdt/index.ts";
import { openLarge } from "../../systems/kit/large-datagrams.ts";

type Document = { version(): Uint8Array; changesSince(version: Uint8Array): Uint8Array };
type Send = (to: string, bytes: Uint8Array) => void;
type Take = (bytes: Uint8Array, from: string) => void;
export type Relay = { readonly send: Send; keepAsking(nodes: readonly string[]): void };

/**
 * Opens two channels for synchronizing a document: `port` carries changes, and `port + 1` carries versions, to which
 * the node replies with the missing changes. While `isOnline` returns false, the node sends and accepts nothing.
 */
export function relay(
  host: Host,
  port: number,
  document: Document,
  receive: (bytes: Uint8Array) => void,
  isOnline: () => boolean = () => true,
): Relay {
  const open = (at: number, type: string, take: Take): Send => {
    const send = openChannel(host, at, type, (bytes, from) => isOnline() && take(bytes, from));
    return (to, bytes) => isOnline() && send(to, bytes);
  };
  const send = open(port, "changes", receive);
  const ask = open(port + 1, "version", (bytes, from) => send(from, document.changesSince(bytes)));
  const keepAsking = (nodes: readonly string[]): void =>
    host.spawn("sync", async () => {
      for (let i = 0; ; await host.timers.sleep(100_000)) ask(nodes[i++ % nodes.length]!, document.version());
    });
  return { send, keepAsking };
}

/**
 * Opens a channel for raw bytes, and returns its send function. Corrupted messages are passed on to the document, which
 * must reject them by its own checksum.
 */
function openChannel(host: Host, port: number, type: string, take: Take): Send {
  const codec: Codec<Uint8Array> = { typeOf: () => type, encode: (bytes) => bytes, decode: (bytes) => bytes };
  const onMessage = (bytes: Uint8Array, from: { host: string }): void => {
    try {
      take(bytes, from.host);
    } catch (error) {
      if (!(error instanceof DecodeError && error.offset === 0)) throw error;
    }
  };
  const socket = openLarge(host, { port, codec, onMessage });
  return (to, bytes) => socket.send({ host: to, port }, bytes);
}
