/** How the nodes of `crdt-document` exchange a document: each pushes its events, and asks its peers in turn. */
import type { Codec, Host } from "../../sim/host.ts";
import { DecodeError } from "../../systems/crdt/index.ts";
import { openLarge } from "../../systems/kit/large-datagrams.ts";

type Document = { version(): Uint8Array; changesSince(version: Uint8Array): Uint8Array };
type Send = (to: string, bytes: Uint8Array) => void;
export type Relay = { readonly send: Send; keepAsking(nodes: readonly string[]): void };

/** It takes this port for changes, and the next one for versions. */
export function relay(host: Host, port: number, document: Document, receive: (bytes: Uint8Array) => void): Relay {
  const send = openChannel(host, port, "changes", receive);
  const ask = openChannel(host, port + 1, "version", (bytes, from) => send(from, document.changesSince(bytes)));
  const keepAsking = (nodes: readonly string[]): void =>
    host.spawn("sync", async () => {
      for (let i = 0; ; await host.timers.sleep(100_000)) ask(nodes[i++ % nodes.length]!, document.version());
    });
  return { send, keepAsking };
}

/** Damaged bytes reach the document, which must refuse them by their checksum. */
function openChannel(host: Host, port: number, type: string, take: (bytes: Uint8Array, from: string) => void): Send {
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
