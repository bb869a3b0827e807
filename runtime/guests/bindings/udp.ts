/** The handle under dgram.Socket, over the datagrams of the host: they may be lost, doubled and reordered. */
import type { Codec, DatagramSocket, NetError } from "../../../sim/host.ts";
import { describeText, messageText, plainText } from "../../message-text.ts";
import { addressOf, hostAt, isOwnAddress } from "../addresses.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import { Handle } from "./handle.ts";

type Target = { address: string; port: number; family?: string; size?: number };

const BYTES: Codec<Uint8Array> = {
  typeOf: () => "udp",
  describe: (bytes) => describeText(plainText(bytes) ?? messageText(bytes)),
  sizeOf: (bytes) => bytes.length,
  encode: (bytes) => bytes,
  decode: (bytes) => bytes,
};
const ANY = "0.0.0.0";
const DATAGRAM_BYTES_MAX = 65_507;
/** The default of Linux. */
const BUFFER_BYTES = 212_992;

export function makeUdp(boot: Boot): Internal {
  const real = boot.internals.internalBinding("udp_wrap");
  class UDP extends UdpHandle {
    constructor() {
      super(boot);
    }
  }
  return { ...real, UDP };
}

class UdpHandle extends Handle {
  onmessage: ((count: number, handle: UdpHandle, bytes: Buffer, from: Target) => void) | undefined;
  #socket: DatagramSocket<Uint8Array> | null = null;
  readonly #bufferBytes = new Map<boolean, number>();
  #isReceiving = false;
  #local: Target = { address: ANY, port: 0 };
  #peer: Target | null = null;

  bind(address: string, port: number): number {
    if (!isOwnAddress(address, this.boot.host.name)) return this.boot.errno("EADDRNOTAVAIL");
    try {
      this.#socket = this.boot.host.net.open({
        port,
        codec: BYTES,
        onMessage: (bytes, from) => {
          if (!this.#isReceiving || this.isClosed) return;
          const peer = this.#peer;
          if (peer !== null && (peer.port !== from.port || this.#hostAt(peer.address) !== from.host)) return;
          const sender = from.host === this.boot.host.name ? "127.0.0.1" : addressOf(from.host);
          const source = { address: sender, family: "IPv4", port: from.port, size: bytes.length };
          this.onmessage?.(bytes.length, this, Buffer.from(bytes), source);
        },
      });
    } catch (error) {
      return this.boot.errno((error as NetError).code);
    }
    this.#local = { address, port: this.#socket.address.port };
    return 0;
  }

  bind6(address: string, port: number): number {
    return this.bind(address, port);
  }

  connect(address: string, port: number): number {
    this.#peer = { address, port };
    return 0;
  }

  connect6(address: string, port: number): number {
    return this.connect(address, port);
  }

  disconnect(): number {
    this.#peer = null;
    return 0;
  }

  /** With port and address, or without them to the peer. What it returns says that the request is done already. */
  send(_request: unknown, chunks: readonly Uint8Array[], _count: number, ...to: unknown[]): number {
    const [port, address] = to.length >= 3 ? (to as [number, string]) : [this.#peer!.port, this.#peer!.address];
    const bytes = new Uint8Array(Buffer.concat(chunks));
    if (bytes.length > DATAGRAM_BYTES_MAX) return this.boot.errno("EMSGSIZE");
    const host = this.#hostAt(address);
    if (host !== null) this.#socket?.send({ host, port }, bytes);
    return bytes.length + 1;
  }

  send6(request: unknown, chunks: readonly Uint8Array[], count: number, ...to: unknown[]): number {
    return this.send(request, chunks, count, ...to);
  }

  #hostAt(address: string): string | null {
    const { name } = this.boot.host;
    return isOwnAddress(address, name) ? name : hostAt(address);
  }

  recvStart(): number {
    this.#isReceiving = true;
    return 0;
  }

  recvStop(): number {
    this.#isReceiving = false;
    return 0;
  }

  getsockname(out: Target): number {
    Object.assign(out, this.#local, { family: "IPv4" });
    return 0;
  }

  getpeername(out: Target): number {
    if (this.#peer === null) return this.boot.errno("ENOTCONN");
    Object.assign(out, this.#peer, { family: "IPv4" });
    return 0;
  }

  /** Every datagram that is sent has left. */
  getSendQueueSize(): number {
    return 0;
  }

  getSendQueueCount(): number {
    return 0;
  }

  /** A size of 0 asks. Linux doubles what is set. */
  bufferSize(size: number, isReceiving: boolean): number {
    if (size > 0) this.#bufferBytes.set(isReceiving, 2 * size);
    return this.#bufferBytes.get(isReceiving) ?? BUFFER_BYTES;
  }

  setTTL(hops: number): number {
    return hops >= 1 && hops <= 255 ? 0 : this.boot.errno("EINVAL");
  }

  setBroadcast(): number {
    return 0;
  }

  /** There are no groups that a simulated host could join. */
  addMembership(): number {
    return this.boot.errno("ENODEV");
  }

  dropMembership(): number {
    return this.boot.errno("ENODEV");
  }

  setMulticastTTL(): number {
    return 0;
  }

  setMulticastLoopback(): number {
    return 0;
  }

  protected release(): void {
    this.#socket?.close();
  }
}
